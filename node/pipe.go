package node

import (
	"net/http"
	"sync"
	"time"
)

// PipePath is the endpoint through which a CLI command sends piped input to the node. The command first writes the
// start of the input to a spool file, passes its URL in the "start" query parameter, and streams the rest as the
// request body. The endpoint is not part of the public API, because the data is available only on the node that
// receives it.
const PipePath = "/attached/pipe"

// pipeHeartbeat is how often the node checks whether the sender of a pipe is still connected.
const pipeHeartbeat = time.Second

// withPipes serves [PipePath] in addition to next.
func (n *Node) withPipes(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == PipePath {
			n.servePipe(w, r)
		} else {
			next.ServeHTTP(w, r)
		}
	})
}

// servePipe lets a transfer read a command's piped input from the request body. It starts its response once the pipe is
// registered, which tells the command that it can create the transfer, and keeps the response open until the command
// disconnects. Chunked encoding distinguishes the end of the input from a broken connection.
func (n *Node) servePipe(w http.ResponseWriter, r *http.Request) {
	control := http.NewResponseController(w)
	_ = control.EnableFullDuplex() // cannot fail: the socket has only HTTP/1 clients
	w.Header().Set("Connection", "close")
	// The transfer may call interrupt after this handler has returned, when the connection must no longer be touched.
	// OnceFunc and the deferred call make such a late call a no-op.
	interrupt := sync.OnceFunc(func() { _ = control.SetReadDeadline(time.Now()) })
	defer interrupt()
	remove, err := n.engine.AddPipe(r.URL.Query().Get("start"), r.Body, interrupt)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	defer remove()
	// Send heartbeats. Until something reads the body, a failed write is the only way to detect that the command has
	// exited.
	for {
		if _, err := w.Write([]byte("\n")); err != nil || control.Flush() != nil {
			return
		}
		select {
		case <-time.After(pipeHeartbeat):
		case <-n.closing:
			return
		}
	}
}
