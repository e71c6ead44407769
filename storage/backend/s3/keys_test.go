package s3

import (
	"strings"
	"testing"
)

func FuzzParseKeyPage(f *testing.F) {
	f.Add(`<ListBucketResult><EncodingType>url</EncodingType><IsTruncated>true</IsTruncated><NextMarker>p%2Fb</NextMarker>` +
		`<Contents><Key>p/a+b</Key><Size>1</Size><LastModified>2020-01-02T03:04:05.000Z</LastModified></Contents>` +
		`<CommonPrefixes><Prefix>p/b/</Prefix></CommonPrefixes></ListBucketResult>`)
	f.Fuzz(func(t *testing.T, body string) {
		page, err := parseKeyPage(body)
		if err == nil {
			err = page.decode(&keyDecoder{prefix: "p/", firstKey: func(name string) (string, error) { return name, nil }})
		}
		for _, key := range page.keys {
			if err == nil && (!strings.HasPrefix(key.Name, "p/") || key.Size < -1) {
				t.Errorf("got %+v", key)
			}
		}
	})
}
