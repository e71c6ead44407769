package syncactor_test

import (
	"context"
	"maps"
	"strings"
	"sync"

	"godwit/storage/backend"
	"godwit/storage/backend/account/accounttest"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/upload"
	"godwit/syncs/plan"
	"godwit/transfer/outgoing"
)

// This file has the places of TestWaitingModel, which can hold large files.

func (c *waitingCase) choosePlace(name string, fake *s3test.Fake) modelPlace {
	kind := pick(c, c.objectStore(), c.objectStore(), "sftp", "ftp", "webdav")
	if c.large && name == "from" {
		kind = c.objectStore() // the file servers in memory serve no ranges
	}
	switch kind {
	case "s3":
		return bucketPlace{c.T, fake, "bucket-" + name + "/", &sourceFaults{}}
	case "az", "gs":
		return storePlace{accounttest.New(kind, "bucket-"+name), "bucket-" + name, &sourceFaults{}}
	}
	p := &serverPlace{scheme: kind, host: name + ".example", faults: &sourceFaults{}, nodes: map[string]*serverFile{}}
	p.etags = kind == "webdav"
	p.keepsTimes = kind != "webdav"
	hooks := placeHooks{
		refuses: func(string, bool) bool { return false },
		writing: func(string) {},
		looking: func(string) {},
		storing: func(_, text string) string { return text },
	}
	return sessionServer{moveServer{p, hooks}}
}

// sessionServer is a file server that also accepts the transfer of a large file. It keeps nothing of an unfinished one.
type sessionServer struct{ moveServer }

func (p sessionServer) backend(l *life) backend.Backend {
	return sessionClient{p.moveServer.backend(l).(moveClient)}
}

type sessionClient struct{ moveClient }

func (c sessionClient) Probe(context.Context, *upload.Upload) (upload.Choice, *upload.Failure) {
	return upload.Choice{Protocol: outgoing.Protocol(c.scheme)}, nil
}

func (sessionClient) OpenSession(_ context.Context, u *upload.Upload) (upload.Opened, *upload.Failure) {
	return upload.Opened{Session: outgoing.Session{URL: u.URL + ".godwit-part"}}, nil
}

func (sessionClient) FindSession(context.Context, *upload.Upload) (upload.Found, *upload.Failure) {
	return upload.Found{}, nil
}

// largeMark ends the text that stands for a large file. The file has the padding in its place.
const largeMark = " (large)"

var padding = sync.OnceValue(func() string { return strings.Repeat(".", plan.LargeFile) })

func putText(p modelPlace, path, text string) {
	if start, large := strings.CutSuffix(text, largeMark); large {
		text = start + padding()
	}
	p.put(path, text)
}

// textsOf returns the files of a place, without the probe that a move may leave when it is cut off.
func textsOf(p modelPlace) files {
	all := p.files()
	maps.DeleteFunc(all, func(path, _ string) bool { return strings.HasPrefix(path, ".godwit-probe-") })
	for path, text := range all {
		if len(text) > plan.LargeFile {
			all[path] = strings.Replace(text, padding(), largeMark, 1)
		}
	}
	return all
}
