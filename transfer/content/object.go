package content

import (
	"maps"
	"net/textproto"
	"slices"
	"strings"
)

// Object is all that a version of an object has besides its content, as far as a move keeps it.
type Object struct {
	ETag string
	// Metadata has the names of the user metadata as they are stored.
	Metadata Metadata
	Attributes
	// BlobType is "page blob" or "append blob" for such a blob of Azure, and otherwise "".
	BlobType string
	Hidden   Hidden
	// NoTags means that the server of the object is known to keep no tags.
	NoTags bool
	// MayDropTags means that the server may accept the tags of a copy without storing them.
	MayDropTags bool
}

// Attributes are what a move gives an object besides its [Metadata]. A copy does not get them.
type Attributes struct {
	Tags map[string]string
	// TagsOptional lets a server that has no tags store the object without them.
	TagsOptional bool
	// CustomTime is that of Google Cloud Storage, and Redirect is the website redirect of S3.
	CustomTime, Redirect string
	// Class is the storage class or the access tier. Key is the KMS key or the encryption scope, and Encryption
	// is the kind of encryption in S3. They mean something only to the server that has reported them.
	Class, Key, Encryption string
}

// Hidden is the part of an [Object] that the credentials may not read.
type Hidden int

// The values of Hidden. The zero value means that all is known.
const (
	// UnknownTags: the object may have tags.
	UnknownTags Hidden = iota + 1
	// HiddenTags: the object has tags.
	HiddenTags
	// UnknownCase: the names of the user metadata are known only in lower case.
	UnknownCase
)

// Distance is how far an object is moved.
type Distance int

// The distances, shortest first.
const (
	WithinBucket Distance = iota
	WithinServer
	// WithinKind is a move to another server or account of the same kind of store.
	WithinKind
	ToOtherKind
	ToFile
)

// bucketClasses are the storage classes that an object gets from its bucket, instead of being chosen for it.
var bucketClasses = []string{"", "STANDARD", "REGIONAL", "MULTI_REGIONAL", "EXPRESS_ONEZONE", "OUTPOSTS", "SNOW"}

// Inherited returns the attributes that a move within one kind of store gives to the new object.
//
// An object reports the default key of its bucket like one that was chosen for it. In another bucket that key may
// not work, as in another region, or would lock out the owner of the bucket, so the default there applies.
func (o *Object) Inherited(d Distance) Attributes {
	a := o.Attributes
	if d > WithinServer || (d == WithinServer && slices.Contains(bucketClasses, a.Class)) {
		a.Class = ""
	}
	if d > WithinBucket {
		a.Key = ""
		a.Encryption = ""
	}
	a.TagsOptional = d > WithinServer
	return a
}

// KeepsAll reports whether a new object with the inherited attributes certainly has all that the object has.
func (o *Object) KeepsAll(d Distance) bool {
	encrypted := o.Key != "" || o.Encryption != ""
	keepsTags := o.Hidden == 0 && (len(o.Tags) == 0 || !o.MayDropTags)
	return keepsTags && (d == WithinBucket || (d == WithinServer && !encrypted))
}

// Unwritable names what the object has and godwit cannot give to a new object in the same kind of store.
func (o *Object) Unwritable() []string {
	var n names
	n.add(o.BlobType != "", "its type ("+o.BlobType+")")
	n.add(o.Hidden == HiddenTags, "its tags (no permission to read them)")
	return n
}

// MissingIn names what the object has and its copy in the same kind of store lacks. The user's headers for the
// copy replace what they name. Where an object is stored, and with which key, is left to whoever made the copy.
func (o *Object) MissingIn(other *Object, user textproto.MIMEHeader) []string {
	differs := func(header, own, others string) bool { return own != "" && own != others && user.Values(header) == nil }
	otherMetadata := false
	for name, value := range o.userMetadata() {
		kept, found := other.Metadata.User[name]
		otherMetadata = otherMetadata || (user.Values("X-Amz-Meta-"+name) == nil && (!found || kept != value))
	}
	otherTags := o.Hidden == HiddenTags && other.Hidden != HiddenTags
	for key, value := range o.Tags {
		kept, found := other.Tags[key]
		otherTags = otherTags || !found || kept != value
	}
	m := o.Metadata
	if strings.HasSuffix(m.ContentType, "/octet-stream") { // the default of the servers
		m.ContentType = ""
	}
	var n names
	n.add(o.BlobType != other.BlobType && o.BlobType != "", "its type ("+o.BlobType+")")
	n.add(otherTags && other.Hidden != UnknownTags && !other.NoTags && user.Values("X-Amz-Tagging") == nil, "its tags")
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

// LeftBehind names what a move over a distance cannot take along, although the source is removed. The copy
// is the zero value if nothing is known about it.
func (o *Object) LeftBehind(d Distance, copied *Object, user textproto.MIMEHeader) []string {
	metadata := slices.Collect(maps.Keys(o.userMetadata()))
	hasCapitals := slices.ContainsFunc(metadata, func(name string) bool { return name != strings.ToLower(name) })
	toOtherServer := d == WithinKind || d == ToOtherKind
	hasOwnClass := !slices.Contains(bucketClasses, o.Class) && o.Class != "Hot"
	losesKey := d > WithinBucket && d < ToFile && o.Key != "" && copied.Key == ""
	losesEncryption := d == WithinServer && o.Encryption != "" && copied.Encryption == ""
	var n names
	n.add((d >= ToOtherKind || copied.NoTags) && (len(o.Tags) > 0 || o.Hidden == HiddenTags), "its tags")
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

// hasFragileSpace reports whether a value has white space that an HTTP header does not keep.
func hasFragileSpace(metadata map[string]string) bool {
	for _, value := range metadata {
		if value != strings.TrimSpace(value) || strings.ContainsAny(value, "\r\n") {
			return true
		}
	}
	return false
}

// userMetadata returns the user metadata without the modification time, which every copy keeps in its own way.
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
