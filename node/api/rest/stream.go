package rest

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"
	"google.golang.org/protobuf/proto"

	"godwit/internal/panics"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
)

const (
	// KeepAliveInterval is how often an idle stream sends a keep-alive, because proxies and browsers close idle
	// connections.
	KeepAliveInterval = 15 * time.Second
	// BufferingHeader is set to "no" to stop nginx from buffering a stream's messages.
	BufferingHeader = "X-Accel-Buffering"
	// writeTimeout is how long a client may go without reading.
	writeTimeout = time.Minute
)

// stream writes messages to a client until the source ends or the client is gone.
type stream struct {
	w       http.ResponseWriter
	control *http.ResponseController
	format  format
	begun   bool
	// list is set if the stream may end without a final message. Keep-alive spaces after the last newline would then
	// form a line that is not valid JSON. To avoid that, the newline that ends each message is held back in held and
	// written later.
	list bool
	held string
}

// run writes the messages of a source until it ends, and returns its error.
func (s *stream) run(ctx context.Context, from source) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	messages := make(chan []byte)
	ended := panics.Start(ctx, func() error {
		defer close(messages)
		return from(ctx, func(name string, m proto.Message) error {
			message, err := s.message(name, m)
			if err != nil {
				return err
			}
			select {
			case messages <- message:
				return nil
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		})
	})
	alive := time.Tick(KeepAliveInterval)
	for {
		var err error
		select {
		case message, more := <-messages:
			if !more {
				return <-ended
			}
			err = s.write(message)
		case <-alive:
			err = s.keepAlive()
		}
		if err != nil {
			cancel()
			for range messages { // wait for the source to finish
			}
			return err
		}
	}
}

// message encodes m as JSON. If name is not empty, the result is wrapped in an object with that single key.
func (s *stream) message(name string, m proto.Message) ([]byte, error) {
	text, err := translate.EncodeJSON(m)
	if err != nil || name == "" {
		return text, err
	}
	return fmt.Appendf(nil, `{%q:%s}`, name, text), nil
}

func (s *stream) write(message []byte) error {
	if s.format == formatEvents {
		return s.send("data: " + string(message) + "\n\n")
	}
	if !s.list {
		return s.send(string(message) + "\n")
	}
	text := s.held + string(message)
	s.held = "\n"
	return s.send(text)
}

// keepAlive sends an SSE comment, or a space that becomes part of a JSON line. An empty line would break clients that
// parse each line as JSON.
func (s *stream) keepAlive() error {
	switch {
	case !s.begun:
		return nil // the status is not known yet
	case s.format == formatEvents:
		return s.send(":\n\n")
	}
	return s.send(" ")
}

func (s *stream) send(text string) error {
	if !s.begun {
		s.begun = true
		s.w.Header().Set("Content-Type", map[format]string{
			formatLines:  "application/x-ndjson",
			formatEvents: "text/event-stream",
		}[s.format])
		s.w.Header().Set(BufferingHeader, "no")
	}
	// The error is ignored, because only tests have connections without deadlines.
	_ = s.control.SetWriteDeadline(time.Now().Add(writeTimeout))
	if _, err := s.w.Write([]byte(text)); err != nil {
		return err
	}
	return s.control.Flush()
}

// end completes the stream. For server-sent events it sends an end event, because browsers would otherwise reconnect.
func (s *stream) end() error {
	if s.format == formatEvents {
		return s.send("event: end\ndata: {}\n\n")
	}
	return s.sendHeld()
}

// fail writes an error as the last message.
func (s *stream) fail(e *connect.Error) error {
	message, err := s.message("error", explain(e))
	if err != nil {
		return err
	}
	if err := s.write(message); err != nil {
		return err
	}
	return s.sendHeld()
}

func (s *stream) sendHeld() error {
	if s.held == "" {
		return nil
	}
	return s.send(s.held)
}

// explain converts a Connect error to the API's error message.
func explain(e *connect.Error) *pb.Error {
	for _, detail := range e.Details() {
		if value, err := connectproto.UnmarshalErrorDetail(detail); err == nil {
			if m, ok := value.(*pb.Error); ok {
				return m
			}
		}
	}
	return &pb.Error{Code: e.Code().String(), Message: e.Message()}
}
