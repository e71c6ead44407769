package record

import (
	"cmp"
	"io/fs"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/content"
)

// encodeMetadata encodes m, or returns nil if it is empty.
func encodeMetadata(m *content.Metadata) *recordpb.Metadata {
	header := cmp.Or(m.ContentType, m.ContentEncoding, m.ContentDisposition, m.ContentLanguage, m.CacheControl, m.Expires)
	hasAttributes := !m.ModTime.IsZero() || m.HasMode
	hasHeaders := header != "" || len(m.User) > 0
	if !hasHeaders && !hasAttributes {
		return nil
	}
	out := &recordpb.Metadata{
		Modified:           Timestamp(m.ModTime),
		ContentType:        []byte(m.ContentType),
		ContentEncoding:    []byte(m.ContentEncoding),
		ContentDisposition: []byte(m.ContentDisposition),
		ContentLanguage:    []byte(m.ContentLanguage),
		CacheControl:       []byte(m.CacheControl),
		Expires:            []byte(m.Expires),
		Sparse:             m.Sparse,
	}
	if m.HasMode {
		out.Mode = new(m.Mode)
	}
	if len(m.User) > 0 {
		out.User = make(map[string][]byte, len(m.User))
	}
	for name, value := range m.User {
		out.User[encodeString(name)] = []byte(value)
	}
	return out
}

func decodeMetadata(b *recordpb.Metadata) content.Metadata {
	if b == nil {
		return content.Metadata{}
	}
	m := content.Metadata{
		ModTime:            FromTimestamp(b.GetModified()),
		Mode:               uint32(fs.FileMode(b.GetMode()).Perm()),
		HasMode:            b.Mode != nil,
		ContentType:        string(b.GetContentType()),
		ContentEncoding:    string(b.GetContentEncoding()),
		ContentDisposition: string(b.GetContentDisposition()),
		ContentLanguage:    string(b.GetContentLanguage()),
		CacheControl:       string(b.GetCacheControl()),
		Expires:            string(b.GetExpires()),
		Sparse:             b.GetSparse(),
	}
	if len(b.GetUser()) > 0 {
		m.User = make(map[string]string, len(b.GetUser()))
	}
	for name, value := range b.GetUser() {
		m.User[decodeString(name)] = string(value)
	}
	return m
}
