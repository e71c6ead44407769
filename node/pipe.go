package node

import (
	"net/http"
	"sync"
	"time"
)

// PipePath is where a command sends the rest of an input whose start it has spooled. The query parameter "start" has
// the URL of that start. The path is not part of the API, because the source exists only on the node that receives it.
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

// servePipe lets a transfer read the request body. It responds as soon as that transfer can be created, and keeps the
// response open until the command disconnects. The chunked encoding tells the end of the input from a broken connection.
func (n *Node) servePipe(w http.ResponseWriter, r *http.Request) {
	control := http.NewResponseController(w)
	_ = control.EnableFullDuplex() // the socket has only HTTP/1 clients, for which this cannot fail
	w.Header().Set("Connection", "close")
	// Once, because the transfer may call it after this handler has returned.
	interrupt := sync.OnceFunc(func() { _ = control.SetReadDeadline(time.Now()) })
	defer interrupt()
	remove, err := n.engine.AddPipe(r.URL.Query().Get("start"), r.Body, interrupt)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	defer remove()
	// While nothing reads the body, only a failed write reveals that the command is gone.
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
