package objstore

import (
	"maps"
	"net/http"
	"strings"

	"godwit/transfer/content"
	"godwit/transfer/request"
)

// ApplyHeader applies the user's object headers to m, for stores other than S3. It also returns the storage class, or
// "" if the headers do not specify one.
func ApplyHeader(m content.Metadata, header http.Header) (_ content.Metadata, class string) {
	fields := StandardHeaders(&m)
	user := map[string]string{}
	maps.Copy(user, m.User)
	for name, values := range header {
		value := strings.Join(values, ", ")
		if field := fields[name]; field != nil {
			*field = value
		} else if key, isUser := strings.CutPrefix(strings.ToLower(name), request.UserMetadataPrefix); isUser {
			maps.DeleteFunc(user, func(stored, _ string) bool { return strings.EqualFold(stored, key) })
			user[key] = value
			m.User = user
		}
	}
	return m, header.Get(request.StorageClassHeader)
}
