package gcstest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"mime"
	"mime/multipart"
	"net/http"
	"net/url"
	"time"
)

// rewriteStep is the size in bytes of the largest object that the fake copies in one rewrite request. Larger objects
// take two requests.
const rewriteStep = 1 << 20

func (c *call) insert(bucket string) reply {
	if refusal := c.admit(bucket, "create"); refusal != nil {
		return refusal
	}
	var o Object
	var err error
	kind := c.query.Get("uploadType")
	switch kind {
	case "resumable":
		err = json.Unmarshal(c.body, &o)
	case "media":
		o.Data = c.body
	default:
		err = c.parseMultipart(&o)
	}
	o.Bucket = bucket
	o.Name = cmp.Or(c.query.Get("name"), o.Name)
	o.KMSKeyName = c.keyVersion("kmsKeyName")
	if err != nil || o.Name == "" {
		return invalid("The request does not describe an object.")
	}
	if kind == "resumable" {
		return c.begin(o)
	}
	return c.publish(o, c.query)
}

// keyVersion returns the version name of the KMS key in the given query parameter, or "" if the parameter is absent.
func (c *call) keyVersion(parameter string) string {
	if !c.query.Has(parameter) {
		return ""
	}
	return c.query.Get(parameter) + "/cryptoKeyVersions/1"
}

func (c *call) parseMultipart(o *Object) error {
	_, params, err := mime.ParseMediaType(c.header.Get("Content-Type"))
	if err != nil {
		return err
	}
	reader := multipart.NewReader(bytes.NewReader(c.body), params["boundary"])
	var parts [2][]byte
	for i := range parts {
		part, err := reader.NextRawPart()
		if err != nil {
			return err
		}
		if parts[i], err = io.ReadAll(part); err != nil {
			return err
		}
	}
	o.Data = parts[1]
	return json.Unmarshal(parts[0], o)
}

// mayStore returns an error response if the query's preconditions or the bucket's policy prevent storing o, and nil
// otherwise.
func (c *call) mayStore(o Object, query url.Values) reply {
	old := c.buckets[o.Bucket].objects[o.Name]
	if refusal := checkCondition(old, query); refusal != nil || old == nil {
		return refusal
	}
	return c.admit(o.Bucket, "delete")
}

func (c *call) publish(o Object, query url.Values) reply {
	if refusal := c.mayStore(o, query); refusal != nil {
		return refusal
	}
	if o.CRC32C != "" && o.CRC32C != checksum(o.Data) {
		return invalid("Provided CRC32C doesn't match calculated CRC32C.")
	}
	return replyJSON(http.StatusOK, c.resource(c.store(o)))
}

func (c *call) patch(o *Object) reply {
	changed := *o
	changed.Metadata = maps.Clone(o.Metadata)
	if err := json.Unmarshal(c.body, &changed); err != nil {
		return invalid(err.Error())
	}
	changed.Updated = time.Now().UTC()
	c.buckets[o.Bucket].objects[o.Name] = &changed
	return replyJSON(http.StatusOK, c.resource(&changed))
}

func (c *call) remove(o *Object) reply {
	delete(c.buckets[o.Bucket].objects, o.Name)
	return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) }
}

func (c *call) rewrite(source []string, bucket, key string) reply {
	from, refusal := c.find(source, "get", c.query.Get("sourceGeneration"))
	if refusal == nil {
		refusal = c.admit(bucket, "create")
	}
	if refusal != nil {
		return refusal
	}
	var given *Object
	_ = json.Unmarshal(c.body, &given) // without a resource the copy keeps the metadata
	o := *cmp.Or(given, from)
	o.Bucket = bucket
	o.Name = key
	o.Data = from.Data
	o.KMSKeyName = c.keyVersion("destinationKmsKeyName")
	o.TimeCreated = time.Time{}
	if refusal := c.mayStore(o, c.query); refusal != nil {
		return refusal
	}
	if from.Size > rewriteStep && c.query.Get("rewriteToken") != generationOf(from) {
		return replyJSON(http.StatusOK, fields{"done": false, "rewriteToken": generationOf(from)})
	}
	return replyJSON(http.StatusOK, fields{"done": true, "resource": c.resource(c.store(o))})
}
