package client_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
)

// Each method asserts the type of its response, which the compiler cannot check. A server that
// responds to every request with an empty message exercises all the assertions.
func TestAnswersHaveTheExpectedTypes(t *testing.T) {
	empty := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		encoding := r.Header.Get("Content-Type")
		w.Header().Set("Content-Type", encoding)
		if encoding == "application/json" {
			w.Write([]byte("{}"))
		}
	}))
	defer empty.Close()
	c := reflect.ValueOf(connectTo(t, empty.URL))
	streams := []string{"Content", "Entries", "SyncChanges", "SyncEntries", "SyncRunEntries", "VerifySync", "ComparePlaces", "PlanRemoval"}
	called := 0
	for m, method := range c.Methods() {
		// These return only after certain responses, or read streams.
		if strings.HasPrefix(m.Name, "Wait") || strings.HasPrefix(m.Name, "Watch") || slices.Contains(streams, m.Name) {
			continue
		}
		arguments, ok := zeroArguments(t.Context(), method.Type())
		if !ok {
			continue
		}
		t.Run(m.Name, func(t *testing.T) {
			results := method.Call(arguments)
			if last := results[len(results)-1]; last.Kind() == reflect.Func {
				for _, err := range last.Seq2() {
					t.Error(err)
				}
			} else if err, failed := last.Interface().(error); failed {
				t.Error(err)
			}
		})
		called++
	}
	if called < 40 {
		t.Errorf("only %d methods were called", called)
	}
}

// zeroArguments returns empty arguments for a method. It supports only methods whose parameters are
// plain values and messages.
func zeroArguments(ctx context.Context, method reflect.Type) (arguments []reflect.Value, ok bool) {
	for in := range method.Ins() {
		switch {
		case method.IsVariadic() && len(arguments) == method.NumIn()-1:
		case in == reflect.TypeFor[context.Context]():
			arguments = append(arguments, reflect.ValueOf(ctx))
		case in.Implements(reflect.TypeFor[proto.Message]()):
			arguments = append(arguments, reflect.New(in.Elem()))
		case in.Kind() == reflect.Interface || in.Kind() == reflect.Func:
			return nil, false
		default:
			arguments = append(arguments, reflect.Zero(in))
		}
	}
	return arguments, true
}
