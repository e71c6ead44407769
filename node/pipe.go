package node

import (
	"net/http"
	"sync"
	"time"
)

// PipePath is the route to which a command streams the rest of an input whose beginning it already spooled. The query
// parameter "start" is the URL of that spooled part. The route is not part of the API, because the source exists only
// on the node that receives it.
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

// servePipe makes the request body available to a transfer. It responds as soon as that transfer can be created, and
// keeps the response open until the command disconnects. Chunked encoding distinguishes the end of the input from a
// broken connection.
func (n *Node) servePipe(w http.ResponseWriter, r *http.Request) {
	control := http.NewResponseController(w)
	_ = control.EnableFullDuplex() // cannot fail: the socket has only HTTP/1 clients
	w.Header().Set("Connection", "close")
	// Use OnceFunc, because the transfer may call interrupt after this handler returns.
	interrupt := sync.OnceFunc(func() { _ = control.SetReadDeadline(time.Now()) })
	defer interrupt()
	remove, err := n.engine.AddPipe(r.URL.Query().Get("start"), r.Body, interrupt)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	defer remove()
	// While nothing reads the body, a failed write is the only way to detect that the command is gone.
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
