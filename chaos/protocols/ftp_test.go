//go:build integration

package protocols

import (
	"context"
	"math/rand/v2"
	"net"
	"net/textproto"
	"strconv"
	"strings"
	"sync"

	"godwit/actors"
	"godwit/storage/backend/ftp"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Ways in which an FTP transfer is cut.
const (
	ftpAborted      = iota // the reply is 426
	ftpLocalError          // the reply is 451
	ftpControlLost         // the control connection ends too
	ftpConfirmedCut        // the reply is 226, as when a firewall ends the data connection
	ftpCuts
)

// announces reports whether the reply to RETR has the true size.
func (f *faults) announces() bool { return f.Variant%3 == 0 }

var ftpDown = subject{
	name: "ftp-down",
	draw: func(r *rand.Rand) faults {
		f := drawFaults(r, drawSize(r), []string{"SIZE", "MDTM", "REST", "EPSV"})
		sized := (f.SizeLie == truthful && f.Refuse != "SIZE") || (f.announces() && f.SizeLie != smaller && f.SizeLie != larger)
		if f.Variant%ftpCuts == ftpConfirmedCut && (!sized || f.changes()) {
			f.Variant-- // only the true size reveals such a cut
		}
		f.InPlace = f.InPlace && f.TimeLie != absent && f.Refuse != "MDTM"
		if f.TimeLie == absent && f.Checksum {
			f.ChangeAfter = -1
		}
		return f
	},
	mustComplete: func(f *faults) bool {
		// If the server overstates the size and refuses REST, a complete file is indistinguishable
		// from a truncated one. For an empty file, that is so even with REST.
		unsure := f.SizeLie == larger && (f.Refuse == "REST" || f.Size == 0 || (f.changes() && f.NewSize == 0))
		return !unsure && fileServerMustComplete(f)
	},
	start: func(w *world, cfg *actors.Config) func(*scenario, *request.Spec) {
		address := w.listen(func(c net.Conn) { (&ftpSession{world: w, control: textproto.NewConn(c)}).serve() })
		client := ftp.New(w.network)
		w.Cleanup(client.Close)
		cfg.Backends.Register(client.Bind, "ftp")
		return func(s *scenario, spec *request.Spec) { spec.Source.Place = place.Of("ftp://" + address + "/" + s.name) }
	},
}

func fileServerMustComplete(f *faults) bool {
	return f.TimeLie != unstable && !(f.Checksum && f.changes())
}

// listen serves connections until the test ends.
func (w *world) listen(serve func(net.Conn)) (address string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		w.Fatal(err)
	}
	var served sync.WaitGroup
	served.Go(func() {
		for {
			c, err := listener.Accept()
			if err != nil {
				return
			}
			served.Go(func() {
				defer c.Close()
				defer context.AfterFunc(w.Context(), func() { c.Close() })()
				serve(c)
			})
		}
	})
	w.Cleanup(func() {
		listener.Close()
		served.Wait()
	})
	return listener.Addr().String()
}

// ftpSession is one control connection.
type ftpSession struct {
	*world
	control *textproto.Conn
	// last is the case of the last command with a path.
	last *scenario
	// listener accepts all data connections, because a listener per connection would exhaust the
	// ports.
	listener net.Listener
	data     net.Conn
	offset   int64
	// stores is set if the server accepts uploads. renamed is the argument of RNFR.
	stores  bool
	renamed string
}

func (f *ftpSession) reply(format string, args ...any) { _ = f.control.PrintfLine(format, args...) }

func (f *ftpSession) serve() {
	var err error
	if f.listener, err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
		return
	}
	defer f.listener.Close()
	defer context.AfterFunc(f.Context(), func() { f.listener.Close() })()
	defer f.closeData()
	f.reply("220 ready")
	for {
		line, err := f.control.ReadLine()
		if err != nil {
			return
		}
		command, argument, _ := strings.Cut(line, " ")
		if s := f.scenarioOf(argument); s != nil {
			f.last = s
		}
		if f.last != nil && f.last.refuses(command) {
			f.reply("%d refused", []int{500, 502, 550, 451}[f.last.Variant/ftpCuts%4])
			continue
		}
		f.obey(command, argument)
	}
}

func (f *ftpSession) obey(command, argument string) {
	s := f.scenarioOf(argument)
	switch {
	case command == "USER":
		f.reply("230 logged in")
	case command == "FEAT":
		f.reply("211-Features\r\n MDTM\r\n SIZE\r\n211 End")
	case command == "TYPE", command == "NOOP":
		f.reply("200 ok")
	case command == "EPSV", command == "PASV":
		f.passive(command)
	case command == "REST":
		f.offset, _ = strconv.ParseInt(argument, 10, 64)
		f.reply("350 restarting")
	case s == nil:
		f.reply("550 no such file")
	case f.stores:
		f.store(s, command, argument)
	case command == "SIZE" && s.SizeLie != absent:
		f.reply("213 %d", s.reportedSize(len(s.versions[s.current()])))
	case command == "MDTM" && s.TimeLie != absent:
		f.reply("213 %s", s.reportedTime(s.current()).UTC().Format("20060102150405"))
	case command == "RETR":
		f.retrieve(s)
	default:
		f.reply("502 not supported")
	}
}

func (f *ftpSession) closeData() {
	if f.data != nil {
		f.data.Close()
	}
}

// passive waits for the data connection, which the client opens before its next command.
func (f *ftpSession) passive(command string) {
	f.closeData()
	port := f.listener.Addr().(*net.TCPAddr).Port
	if command == "EPSV" {
		f.reply("229 passive (|||%d|)", port)
	} else {
		f.reply("227 passive (127,0,0,1,%d,%d)", port/256, port%256)
	}
	var err error
	if f.data, err = f.listener.Accept(); err != nil {
		f.control.Close()
	}
}

func (f *ftpSession) retrieve(s *scenario) {
	at := f.offset
	opened := s.current()
	data := f.data
	f.offset = 0
	if s.announces() {
		f.reply("150 sending (%d bytes)", len(s.versions[opened]))
	} else {
		f.reply("150 sending")
	}
	status := []int{226, 250}[s.Variant/30]
	for {
		block, cut := s.read(opened, at, 16<<10)
		_, err := data.Write(block)
		at += int64(len(block))
		if err != nil {
			status = 426
		} else if cut {
			status = [ftpCuts]int{ftpAborted: 426, ftpLocalError: 451, ftpConfirmedCut: status}[s.Variant%ftpCuts]
		} else if len(block) > 0 {
			continue
		}
		break
	}
	data.Close()
	if status == 0 {
		f.control.Close()
		return
	}
	f.reply("%d the transfer has ended", status)
}
