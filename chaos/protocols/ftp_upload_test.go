//go:build integration

package protocols

import (
	"math/rand/v2"
	"net"
	"net/textproto"
	"path"
	"slices"

	"godwit/actors"
	"godwit/storage/backend/ftp"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func (f *faults) ignoresRestart() bool { return f.Variant%5 == 0 }

var ftpUp = subject{
	name: "ftp-up", upload: true,
	draw: func(r *rand.Rand) faults {
		f := drawFaults(r, drawSize(r), []string{"SIZE", "MDTM", "REST", "APPE", "RETR", "NLST", "EPSV", "RNFR", "DELE"})
		if f.Variant%ftpCuts == ftpConfirmedCut && (f.SizeLie != truthful || f.Refuse == "SIZE") {
			f.Variant-- // only the true size reveals such a cut
		}
		// Connections are shared, so REST may be refused on behalf of the previous case. Only reading
		// the file reveals that APPE has then written at another offset than the reported size.
		if f.Refuse == "RETR" && (f.SizeLie == smaller || f.SizeLie == larger) {
			f.SizeLie = truthful
		}
		return f
	},
	mustComplete: func(f *faults) bool {
		return !f.changes() && f.SizeLie == truthful && f.Refuse != "RNFR" && ((f.Refuse == "" && !f.ignoresRestart()) || len(f.Cuts) == 0)
	},
	start: func(w *world, cfg *actors.Config) func(*scenario, *request.Spec) {
		address := w.listen(func(c net.Conn) { (&ftpSession{world: w, control: textproto.NewConn(c), stores: true}).serve() })
		client := ftp.New(w.network)
		w.Cleanup(client.Close)
		cfg.Backends.Register(client.Bind, "ftp")
		w.result = func(s *scenario) ([]byte, bool) { return s.uploaded(s.name) }
		return func(s *scenario, spec *request.Spec) {
			spec.Destination.Place = place.Of("ftp://" + address + "/" + s.name + "/" + s.name)
		}
	},
}

// store handles a command of an upload that names a file.
func (f *ftpSession) store(s *scenario, command, name string) {
	name = path.Base(name)
	content, exists := s.uploaded(name)
	switch {
	case command == "STOR", command == "APPE":
		f.receive(s, name, command == "APPE")
	case command == "RNTO":
		s.mu.Lock()
		s.files[name] = s.files[f.renamed]
		delete(s.files, f.renamed)
		s.mu.Unlock()
		f.reply("250 renamed")
	case !exists, command == "CWD":
		f.reply("550 no such file")
	case command == "SIZE" && s.SizeLie != absent:
		f.reply("213 %d", s.reportedSize(len(content)))
	case command == "MDTM" && s.TimeLie != absent:
		f.reply("213 %s", s.reportedTime(0).UTC().Format("20060102150405"))
	case command == "RETR":
		f.send(content[min(int(f.offset), len(content)):])
	case command == "NLST":
		f.send([]byte(name + "\r\n"))
	case command == "RNFR":
		f.renamed = name
		f.reply("350 name the target")
	case command == "DELE":
		s.mu.Lock()
		delete(s.files, name)
		s.mu.Unlock()
		f.reply("250 removed")
	default:
		f.reply("502 not supported")
	}
}

func (f *ftpSession) send(content []byte) {
	f.offset = 0
	f.reply("150 sending")
	_, _ = f.data.Write(content) // the client may read only the beginning
	f.closeData()
	f.reply("226 sent")
}

// receive writes a file. Some servers accept REST and start a new file all the same.
func (f *ftpSession) receive(s *scenario, name string, appends bool) {
	kept, _ := s.uploaded(name)
	if !appends {
		kept = kept[:min(int(f.offset), len(kept))]
		if s.ignoresRestart() {
			kept = nil
		}
	}
	file := &storedFile{data: slices.Clone(kept)}
	s.mu.Lock()
	s.files[name] = file
	s.mu.Unlock()
	f.offset = 0
	f.reply("150 receiving")
	status := 226
	block := make([]byte, 16<<10)
	for at := len(kept); ; {
		n, err := f.data.Read(block)
		passed, cut := s.move(int64(at), int64(n))
		s.mu.Lock()
		file.writeAt(block[:passed], at)
		s.mu.Unlock()
		at += int(passed)
		if cut {
			status = [ftpCuts]int{ftpAborted: 426, ftpLocalError: 451, ftpConfirmedCut: status}[s.Variant%ftpCuts]
		}
		if cut || err != nil {
			break
		}
	}
	f.closeData()
	if status == 0 {
		f.control.Close()
		return
	}
	f.reply("%d the transfer has ended", status)
}
