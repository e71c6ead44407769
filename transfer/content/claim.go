package content

// Claim describes the content of a partial file to the downloads of other data folders. It has no secrets.
type Claim struct {
	// Key is a hash that is equal for requests of the same file. It is "" if no other download may use the content.
	Key string
	// Validator is the result of [Validator.Concealed].
	Validator Validator
	// Size and PartSize are in bytes. PartSize is 0 if the download cannot be resumed.
	Size, PartSize int64
	// ServerChecksum is the digest that the server sent for the whole content.
	ServerChecksum Checksum
}

// HasKey reports whether the content answers a request with the given key, although it may be an old version.
func (c *Claim) HasKey(key string) bool { return key != "" && c.Key == key }
