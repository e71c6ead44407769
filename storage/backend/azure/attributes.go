package azure

import (
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/transfer/content"
)

// accountScope is the default encryption scope, reported for blobs without an explicit one.
const accountScope = "$account-encryption-key"

// otherTypes names the types of blobs that godwit does not write.
var otherTypes = map[blob.BlobType]string{blob.BlobTypePageBlob: "page blob", blob.BlobTypeAppendBlob: "append blob"}

// Describe implements [backend.ObjectDescriber].
func (b *Backend) Describe(ctx context.Context, at backend.Location) (content.Object, error) {
	ctx, o, err := b.permit(ctx, backend.Read, at.URL())
	if err != nil {
		return content.Object{}, err
	}
	described, err := o.describe(ctx)
	if err != nil {
		return content.Object{}, readError(err)
	}
	return described, nil
}

func (o object) describe(ctx context.Context) (d content.Object, err error) {
	header, err := o.head(ctx)
	if err != nil {
		return d, err
	}
	info, err := parseInfo(o.name, header)
	if err != nil {
		return d, err
	}
	d.ETag = info.ETag
	d.BlobType = otherTypes[blob.BlobType(header.Get("X-Ms-Blob-Type"))]
	if header.Get("X-Ms-Access-Tier-Inferred") != "true" && d.BlobType == "" {
		d.Class = header.Get("X-Ms-Access-Tier")
	}
	if scope := header.Get("X-Ms-Encryption-Scope"); scope != accountScope {
		d.Key = scope
	}

	var spellings map[string]string
	if len(info.Metadata.User) > 0 {
		switch spellings, err = o.spellings(ctx); {
		case errors.Is(err, storage.ErrUnavailable):
			return d, err
		case spellings == nil:
			d.Hidden = content.UnknownCase
		}
	}
	user := map[string]string{}
	for name, text := range storedMetadata(header) {
		if spelled, known := spellings[name]; known {
			name = spelled
		}
		user[decodeKey(name)] = *text
	}
	d.Metadata = objstore.WithStoredNames(info.Metadata, user, tokenKey)

	if info.Tagged {
		switch d.Tags, err = o.tags(ctx); {
		case errors.Is(err, storage.ErrUnavailable):
			return d, err
		case err != nil:
			d.Hidden = content.HiddenTags
		}
	}
	return d, nil
}

// spellings returns a map from the blob's lowercased metadata names to the names as they are stored. It reads them from
// the raw XML of a listing, because net/http and the SDK both change their case. It returns nil if the blob is not
// listed.
func (o object) spellings(ctx context.Context) (map[string]string, error) {
	containerName, key, _ := strings.Cut(o.name, "/")
	opts := &container.ListBlobsFlatOptions{Include: container.ListBlobsInclude{Metadata: true}, Prefix: &key, MaxResults: new(int32(1))}
	var document bytes.Buffer
	for {
		var page container.ListBlobsFlatResponse
		_, err := retry(ctx, "list", o.name, requestTimeout, func(ctx context.Context) (err error) {
			document.Reset()
			exchangeOf(ctx).document = &document
			page, err = o.service.NewContainerClient(containerName).NewListBlobsFlatPager(opts).NextPage(ctx)
			return err
		})
		blobs := value(page.Segment).BlobItems
		switch next := value(page.NextMarker); {
		case err != nil:
			return nil, err
		case len(blobs) > 0 && value(blobs[0].Name) == key:
			return parseSpellings(document.Bytes()), nil
		case len(blobs) > 0, next == "", next == value(opts.Marker):
			return nil, nil
		}
		opts.Marker = page.NextMarker // any page may be empty
	}
}

// parseSpellings maps the lowercased metadata names of the first blob in a listing to their stored spelling.
func parseSpellings(document []byte) map[string]string {
	var listing struct {
		Blobs []struct {
			Metadata struct {
				Fields []struct{ XMLName xml.Name } `xml:",any"`
			}
		} `xml:"Blobs>Blob"`
	}
	if xml.Unmarshal(document, &listing) != nil || len(listing.Blobs) == 0 {
		return nil
	}
	spellings := map[string]string{}
	for _, field := range listing.Blobs[0].Metadata.Fields {
		spellings[strings.ToLower(field.XMLName.Local)] = field.XMLName.Local
	}
	return spellings
}

func (o object) tags(ctx context.Context) (map[string]string, error) {
	var resp blob.GetTagsResponse
	_, err := retry(ctx, "read tags", o.name, requestTimeout, func(ctx context.Context) (err error) {
		resp, err = o.api.GetTags(ctx, nil)
		return err
	})
	tags := map[string]string{}
	for _, tag := range resp.BlobTagSet {
		tags[value(tag.Key)] = value(tag.Value)
	}
	return tags, err
}

// scopeNamed returns the SDK option for an encryption scope, or nil if name is empty.
func scopeNamed(name string) *blob.CPKScopeInfo {
	if name == "" {
		return nil
	}
	return &blob.CPKScopeInfo{EncryptionScope: &name}
}
