package proxy

import (
	"encoding/xml"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	"godwit/chaos/history"
	recordv1 "godwit/protos/godwit/record/v1"
)

// call is a parsed request.
type call struct {
	node string
	r    *http.Request
	seen history.Store
	// began and answered are the request and response times, relative to the start of the run.
	began, answered time.Duration
}

// read parses a request.
func (p *Proxy) read(node string, r *http.Request) *call {
	c := &call{node: node, r: r, began: p.opts.Clock()}
	c.seen.Size = max(r.ContentLength, 0)
	q := r.URL.Query()
	bucket, key, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	c.seen.Op = operation(r, key)
	if key == "" {
		key = q.Get("prefix")
	}
	name := bucket + "/" + key
	c.seen.Key = name
	if below, ok := strings.CutPrefix(name, p.opts.State+"/"); ok && p.opts.State != "" {
		c.seen.Key = below
		c.seen.Record = true
	}
	c.seen.Upload = q.Get("uploadId")
	c.seen.Part, _ = strconv.Atoi(q.Get("partNumber"))
	c.seen.IfMatch = strings.Trim(r.Header.Get("If-Match"), `"`)
	c.seen.IfNoneMatch = strings.Trim(r.Header.Get("If-None-Match"), `"`)
	c.seen.IfSource = strings.Trim(r.Header.Get("X-Amz-Copy-Source-If-Match"), `"`)
	return c
}

// operation returns the name that history.Store uses for a request's operation.
func operation(r *http.Request, key string) string {
	q := r.URL.Query()
	switch {
	case key == "" && r.Method == http.MethodHead:
		return "head"
	case key == "" && q.Has("uploads"):
		return "upload.list"
	case key == "":
		return "list"
	case q.Has("uploads"):
		return "upload.create"
	case r.Method == http.MethodPost:
		return "upload.complete"
	case q.Has("uploadId") && r.Method == http.MethodPut:
		return "upload.part"
	case q.Has("uploadId") && r.Method == http.MethodDelete:
		return "upload.abort"
	case q.Has("uploadId"):
		return "upload.list"
	}
	return strings.ToLower(r.Method)
}

// whole reports whether the proxy buffers the request and response bodies in order to inspect them. It does so only for
// operations with small bodies.
func (c *call) whole() bool {
	switch c.seen.Op {
	case "put", "get":
		return c.seen.Record
	case "upload.create", "upload.complete":
		return true
	}
	return false
}

// Describe returns the history entry for a record that was not observed through the proxy.
func Describe(key string, body []byte) *history.Store {
	c := &call{seen: history.Store{Key: key, Record: true, Size: int64(len(body))}}
	c.note(body)
	return &c.seen
}

// note parses a record's body into c.seen. A body that is not a record is ignored.
func (c *call) note(body []byte) {
	switch key := c.seen.Key; {
	case key == history.OwnersKey:
		c.noteOwners(body)
	case strings.HasPrefix(key, history.LeasePrefix):
		c.noteLease(body)
	default:
		c.noteEnvelope(body)
	}
}

func (c *call) noteOwners(body []byte) {
	var table recordv1.Owners
	if proto.Unmarshal(body, &table) != nil {
		return
	}
	c.seen.Shards = map[string][]int{}
	for shard, owner := range table.GetOwner() {
		if owner > 0 && int(owner) <= len(table.GetNodes()) {
			node := table.GetNodes()[owner-1].GetNode()
			c.seen.Shards[node] = append(c.seen.Shards[node], shard)
		}
	}
	for i, owner := range table.GetNodes() {
		if slices.Contains(table.GetOwner(), uint32(i+1)) { // skip nodes that own no shards yet
			c.seen.Owners = append(c.seen.Owners, owner.GetIncarnation())
		}
	}
}

func (c *call) noteLease(body []byte) {
	var lease recordv1.Lease
	if proto.Unmarshal(body, &lease) != nil {
		return
	}
	c.seen.Incarnation = lease.GetIncarnation()
	c.seen.Released = lease.GetReleased()
	// Ignore a statestore.ProbeLease, which belongs to no node and is created already revoked. It can be recognized by
	// its incarnation ID being equal to its name.
	c.seen.Revoked = lease.GetRevokedBy() != "" && lease.GetIncarnation() != lease.GetNode()
	c.seen.PortRefused = lease.GetPortRefused()
}

func (c *call) noteEnvelope(body []byte) {
	var e recordv1.Envelope
	if len(body) == 0 || proto.Unmarshal(body, &e) != nil || e.GetFormat() == 0 || xxhash.Sum64(e.GetBody()) != e.GetChecksum() {
		return
	}
	c.seen.Epoch = e.GetEpoch()
	c.seen.Released = e.GetOwner().GetReleased()
	c.seen.Owner = e.GetOwner().GetNode()
	c.seen.Incarnation = e.GetOwner().GetIncarnation()
	var t recordv1.Transfer
	if strings.Contains(c.seen.Key, "/t/") && proto.Unmarshal(e.GetBody(), &t) == nil {
		c.seen.Phase = t.GetPhase()
	}
	var s recordv1.Sync
	if strings.Contains(c.seen.Key, "/s/") && proto.Unmarshal(e.GetBody(), &s) == nil && len(s.GetRuns()) > 0 {
		if run := s.GetRuns()[0]; run.GetStep() == history.SyncRemoving && run.GetFinished() == nil {
			c.seen.Phase = history.SyncRemoving
		}
	}
	var b recordv1.Batch
	if strings.Contains(c.seen.Key, "/b/") && proto.Unmarshal(e.GetBody(), &b) == nil {
		c.seen.Run = fmt.Sprintf("%s/%d", b.GetSync(), b.GetRun())
		c.seen.Phase = phaseOf(&b)
	}
}

func phaseOf(b *recordv1.Batch) string {
	switch {
	case b.GetResult() != nil:
		return history.BatchEnded
	case b.GetDeletes():
		return history.BatchDeleting
	}
	return history.BatchCopying
}

// noteUpload extracts the upload ID from the response that creates an upload.
func (c *call) noteUpload(body []byte) {
	var begun struct{ UploadId string } //nolint:revive // the name is S3's
	if xml.Unmarshal(body, &begun) == nil {
		c.seen.Upload = begun.UploadId
	}
}

// event returns the history event for a call.
func (c *call) event(p *Proxy) history.Event {
	return history.Event{At: c.began, End: c.answered, Node: c.node, Life: p.opts.Life(c.node), Store: &c.seen}
}
