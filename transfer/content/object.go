package content

import (
	"maps"
	"net/textproto"
	"slices"
	"strings"
)

// Object holds the properties of an object version, other than its content, that a move preserves.
type Object struct {
	ETag string
	// CRC64 is the CRC-64/NVME that the store computed, if HasCRC64 is set.
	CRC64    uint64
	HasCRC64 bool
	// Metadata holds the user metadata keys in their original case.
	Metadata Metadata
	Attributes
	// BlobType is "page blob" or "append blob" for those Azure blob types, and "" otherwise.
	BlobType string
	Hidden   Hidden
	// NoTags is set if the object's server is known not to support tags.
	NoTags bool
	// MayDropTags is set if the server may accept a copy's tags without storing them.
	MayDropTags bool
}

// Attributes holds the properties beyond [Metadata] that a move preserves but a copy does not.
type Attributes struct {
	Tags map[string]string
	// TagsOptional allows a server without tag support to store the object without tags.
	TagsOptional bool
	// CustomTime is the Google Cloud Storage custom time, and Redirect is the S3 website redirect.
	CustomTime, Redirect string
	// Class is the storage class or access tier, Key is the KMS key or encryption scope, and Encryption is the S3
	// encryption type. They are meaningful only to the server that reported them.
	Class, Key, Encryption string
}

// Hidden identifies the part of an [Object] that the credentials are not allowed to read.
type Hidden int

// Hidden values. The zero value indicates that nothing is hidden.
const (
	// UnknownTags indicates that the object may have tags.
	UnknownTags Hidden = iota + 1
	// HiddenTags indicates that the object has tags that cannot be read.
	HiddenTags
	// UnknownCase indicates that the user metadata keys are known only in lowercase.
	UnknownCase
)

// Distance describes how far an object is moved, such as within a bucket, within a server or to another kind of store.
type Distance int

// The distances, shortest first.
const (
	WithinBucket Distance = iota
	WithinServer
	// WithinKind is a move between different servers or accounts that use the same kind of object store.
	WithinKind
	ToOtherKind
	ToFile
)

// bucketClasses are the storage classes that an object inherits from its bucket, as opposed to those set explicitly.
var bucketClasses = []string{"", "STANDARD", "REGIONAL", "MULTI_REGIONAL", "EXPRESS_ONEZONE", "OUTPOSTS", "SNOW"}

// Inherited returns the attributes that a move within one kind of store applies to the new object.
//
// A bucket's default encryption key is indistinguishable from one chosen for the object. In another bucket that key may
// not work (in another region, for example) or may lock out the bucket's owner, so the destination bucket's default is
// used.
func (o *Object) Inherited(d Distance) Attributes {
	a := o.Attributes
	isBucketDefault := d == WithinServer && slices.Contains(bucketClasses, a.Class)
	if d > WithinServer || isBucketDefault {
		a.Class = ""
	}
	if d > WithinBucket {
		a.Key = ""
		a.Encryption = ""
	}
	a.TagsOptional = d > WithinServer
	return a
}

// KeepsAll reports whether a new object with the inherited attributes is guaranteed to preserve all of o's properties.
func (o *Object) KeepsAll(d Distance) bool {
	encrypted := o.Key != "" || o.Encryption != ""
	losesTags := len(o.Tags) > 0 && o.MayDropTags
	keepsTags := o.Hidden == 0 && !losesTags
	keepsEncryption := d == WithinBucket || (d == WithinServer && !encrypted)
	return keepsTags && keepsEncryption
}

// Unwritable lists the object's properties that godwit cannot set on a new object in the same kind of store.
func (o *Object) Unwritable() []string {
	var n names
	n.add(o.BlobType != "", "its type ("+o.BlobType+")")
	n.add(o.Hidden == HiddenTags, "its tags (no permission to read them)")
	return n
}

// MissingIn lists the object's properties that are missing from other, its copy in the same kind of store. Properties
// overridden by the user's headers are ignored, as are the storage class and encryption key, which are up to the copy's
// creator.
func (o *Object) MissingIn(other *Object, user textproto.MIMEHeader) []string {
	differs := func(header, own, others string) bool { return own != "" && own != others && user.Values(header) == nil }
	otherMetadata := false
	for name, value := range o.userMetadata() {
		kept, found := other.Metadata.User[name]
		lost := !found || kept != value
		if lost && user.Values("X-Amz-Meta-"+name) == nil {
			otherMetadata = true
		}
	}
	otherTags := o.Hidden == HiddenTags && other.Hidden != HiddenTags
	for key, value := range o.Tags {
		kept, found := other.Tags[key]
		otherTags = otherTags || !found || kept != value
	}
	m := o.Metadata
	if strings.HasSuffix(m.ContentType, "/octet-stream") { // the servers' default
		m.ContentType = ""
	}
	var n names
	n.add(o.BlobType != other.BlobType && o.BlobType != "", "its type ("+o.BlobType+")")
	showsTags := other.Hidden != UnknownTags && !other.NoTags
	n.add(otherTags && showsTags && user.Values("X-Amz-Tagging") == nil, "its tags")
	n.add(otherMetadata, "its metadata")
	n.add(o.CustomTime != "" && o.CustomTime != other.CustomTime, "its custom time")
	for _, h := range [][3]string{
		{"Content-Type", m.ContentType, other.Metadata.ContentType},
		{"Content-Encoding", m.ContentEncoding, other.Metadata.ContentEncoding},
		{"Content-Disposition", m.ContentDisposition, other.Metadata.ContentDisposition},
		{"Content-Language", m.ContentLanguage, other.Metadata.ContentLanguage},
		{"Cache-Control", m.CacheControl, other.Metadata.CacheControl},
		{"Expires", m.Expires, other.Metadata.Expires},
		{"x-amz-website-redirect-location", o.Redirect, other.Redirect},
	} {
		n.add(differs(h[0], h[1], h[2]), "its "+h[0])
	}
	return n
}

// LeftBehind lists the object's properties that are lost in a move of the kind described by d. copied describes the
// copy, or is the zero value if nothing is known about it.
func (o *Object) LeftBehind(d Distance, copied *Object, user textproto.MIMEHeader) []string {
	metadata := slices.Collect(maps.Keys(o.userMetadata()))
	hasCapitals := slices.ContainsFunc(metadata, func(name string) bool { return name != strings.ToLower(name) })
	toOtherServer := d == WithinKind || d == ToOtherKind
	hasOwnClass := !slices.Contains(bucketClasses, o.Class) && o.Class != "Hot"
	losesKey := d > WithinBucket && d < ToFile && o.Key != "" && copied.Key == ""
	losesEncryption := d == WithinServer && o.Encryption != "" && copied.Encryption == ""
	var n names
	hasTags := len(o.Tags) > 0 || o.Hidden == HiddenTags
	dropsTags := d >= ToOtherKind || copied.NoTags
	n.add(hasTags && dropsTags, "its tags")
	n.add(d < ToFile && o.Hidden == UnknownTags, "any tags (no permission to read them)")
	n.add(d == ToFile && len(metadata) > 0, "its metadata")
	n.add(d == ToOtherKind && hasCapitals, "uppercase letters in metadata keys")
	n.add(d == ToOtherKind && hasCaseTwins(metadata), "one of two metadata values whose keys differ only in case")
	n.add(d == ToOtherKind && hasFragileSpace(o.Metadata.User), "line breaks and surrounding spaces in metadata values")
	n.add(d < ToFile && o.Hidden == UnknownCase, "any uppercase letters in metadata keys (visible only in listings)")
	n.add(d >= ToOtherKind && o.CustomTime != "", "its custom time")
	n.add(d == ToOtherKind && o.BlobType != "", "its type ("+o.BlobType+")")
	n.add(d == ToOtherKind && o.Metadata.Expires != "", "its Expires header")
	n.add(d == ToOtherKind && o.Redirect != "", "its website redirect")
	n.add(toOtherServer && hasOwnClass && user.Get("X-Amz-Storage-Class") == "", "its storage class")
	n.add((losesKey || losesEncryption) && user.Get("X-Amz-Server-Side-Encryption") == "", "its encryption key")
	return n
}

// hasCaseTwins reports whether two names differ only in case.
func hasCaseTwins(names []string) bool {
	folded := map[string]bool{}
	for _, name := range names {
		folded[strings.ToLower(name)] = true
	}
	return len(folded) < len(names)
}

// hasFragileSpace reports whether any value contains whitespace that an HTTP header would not preserve.
func hasFragileSpace(metadata map[string]string) bool {
	for _, value := range metadata {
		if value != strings.TrimSpace(value) || strings.ContainsAny(value, "\r\n") {
			return true
		}
	}
	return false
}

// userMetadata returns the user metadata without the modification time, which is preserved separately.
func (o *Object) userMetadata() map[string]string {
	user := maps.Clone(o.Metadata.User)
	maps.DeleteFunc(user, func(name, _ string) bool {
		return strings.EqualFold(name, "mtime") || name == "goog-reserved-file-mtime"
	})
	return user
}

type names []string

func (n *names) add(applies bool, name string) {
	if applies {
		*n = append(*n, name)
	}
}
