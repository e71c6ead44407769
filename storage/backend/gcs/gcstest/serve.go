package gcstest

import (
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
)

// call is a request whose body has been fully read. Its methods run with the Fake's lock held.
type call struct {
	*Fake
	method, origin string
	header         http.Header
	query          url.Values
	body           []byte
}

// reply is a function that writes a response. It is called after the Fake's lock is released.
type reply = http.HandlerFunc

type fields = map[string]any

func replyJSON(status int, body any) reply {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(body) // the client may be gone
	}
}

func refuse(status int, reason, message string) reply {
	return replyJSON(status, fields{"error": fields{"code": status, "message": message, "errors": []fields{{"reason": reason}}}})
}

func invalid(message string) reply { return refuse(http.StatusBadRequest, "invalid", message) }

// ServeHTTP implements [http.Handler].
func (f *Fake) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c := &call{Fake: f, method: r.Method, origin: "http://" + r.Host, header: r.Header, query: r.URL.Query()}
	if r.Body != nil {
		var err error
		if c.body, err = io.ReadAll(r.Body); err != nil {
			w.WriteHeader(http.StatusRequestTimeout)
			return
		}
	}
	c.route(r.URL.EscapedPath())(w, r)
}

func (c *call) route(path string) reply {
	c.mu.Lock()
	defer c.mu.Unlock()
	segments := strings.Split(c.method+path, "/")
	var args []string
	is := func(pattern string) bool {
		args = nil
		wanted := strings.Split(pattern, "/")
		if len(wanted) != len(segments) {
			return false
		}
		for i, segment := range segments {
			if wanted[i] == "*" {
				arg, _ := url.PathUnescape(segment) // net/http has checked it
				args = append(args, arg)
			} else if wanted[i] != segment {
				return false
			}
		}
		return true
	}
	switch {
	case is("POST/token"):
		form, _ := url.ParseQuery(string(c.body)) // the assertion is checked
		return c.issueToken(form.Get("assertion"))
	case c.hasWrongToken():
		return refuse(http.StatusUnauthorized, "authError", "Invalid Credentials")
	case is("*/upload/storage/v1/b/*/o") && c.query.Has("upload_id"):
		return c.resume()
	case is("POST/upload/storage/v1/b/*/o"):
		return c.insert(args[0])
	case is("GET/storage/v1/b"):
		return c.listBuckets()
	case is("GET/storage/v1/b/*/o"):
		return c.list(args[0])
	case is("GET/storage/v1/b/*/o/*"):
		return c.with(args, "get", c.get)
	case is("PATCH/storage/v1/b/*/o/*"):
		return c.with(args, "update", c.patch)
	case is("DELETE/storage/v1/b/*/o/*"):
		return c.with(args, "delete", c.remove)
	case is("POST/storage/v1/b/*/o/*/rewriteTo/b/*/o/*"):
		return c.rewrite(args[:2], args[2], args[3])
	case is("GET/*/*"):
		return c.with(args, "get", getXML)
	}
	return refuse(http.StatusNotImplemented, "notImplemented", "The fake lacks this request.")
}

// find returns the named object or an error response. name holds the bucket and the key. An empty generation matches
// any generation.
func (c *call) find(name []string, action, generation string) (*Object, reply) {
	if refusal := c.admit(name[0], action); refusal != nil {
		return nil, refusal
	}
	o := c.buckets[name[0]].objects[name[1]]
	if o == nil || (generation != "" && generation != generationOf(o)) {
		return nil, refuse(http.StatusNotFound, "notFound", "No such object: "+strings.Join(name, "/"))
	}
	return o, nil
}

// with looks up an object and calls do with it if the request's preconditions hold.
func (c *call) with(name []string, action string, do func(*Object) reply) reply {
	o, refusal := c.find(name, action, c.query.Get("generation"))
	if refusal == nil {
		refusal = checkCondition(o, c.query)
	}
	if refusal != nil {
		return refusal
	}
	return do(o)
}

func generationOf(o *Object) string {
	if o == nil {
		return "0"
	}
	return strconv.FormatInt(o.Generation, 10)
}

func checkCondition(o *Object, query url.Values) reply {
	if query.Has("ifGenerationMatch") && query.Get("ifGenerationMatch") != generationOf(o) {
		return refuse(http.StatusPreconditionFailed, "conditionNotMet", "A condition does not hold.")
	}
	return nil
}
