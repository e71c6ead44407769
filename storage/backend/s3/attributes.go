package s3

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/s3/aws"
	"godwit/transfer/content"
)

const (
	headerTags       = "X-Amz-Tagging"
	headerRedirect   = "X-Amz-Website-Redirect-Location"
	headerEncryption = "X-Amz-Server-Side-Encryption"
	headerKey        = headerEncryption + "-Aws-Kms-Key-Id"
)

// Describe implements [backend.ObjectDescriber].
func (s *Backend) Describe(ctx context.Context, at backend.Location) (content.Object, error) {
	ctx, s, err := s.permit(ctx, backend.Read, at.URL())
	if err != nil {
		return content.Object{}, err
	}
	info, header, err := s.head(ctx, at.Name())
	if err != nil {
		return content.Object{}, backend.ReadError(err)
	}
	o := content.Object{ETag: info.ETag, CRC64: info.CRC64, HasCRC64: info.HasCRC64, Metadata: info.Metadata, MayDropTags: s.mayDropTags()}
	o.Redirect = header.Get(headerRedirect)
	o.Class = header.Get(headerStorageClass)
	o.Key = header.Get(headerKey)
	if o.Key != "" || !aws.IsAWS(s.cfg.Endpoint) { // AWS encrypts every object, and the bucket may require stronger encryption
		o.Encryption = header.Get(headerEncryption)
	}
	o.Tags, err = s.tags(ctx, at.Name())
	o.NoTags = s.noTags.Load() || errors.Is(err, storage.ErrUnsupported)
	switch {
	case errors.Is(err, storage.ErrUnavailable):
		return content.Object{}, backend.StoreError(err)
	case err != nil && info.Tagged:
		o.Hidden = content.HiddenTags
	case errors.Is(err, storage.ErrDenied): // HEAD did not report a tag count either
		o.Hidden = content.UnknownTags
	}
	return o, nil
}

// sendInherited calls send, which creates an object or starts an upload, with the headers from [Backend.withInherited].
// If the server does not support tags (Cloudflare R2, for example) and the tags are optional, it retries without them.
func (s *Backend) sendInherited(user http.Header, a content.Attributes, send func(http.Header) error) error {
	header := s.withInherited(user, a)
	err := send(header)
	mayDropTags := len(a.Tags) > 0 && a.TagsOptional
	if mayDropTags && refusesHeader(err) {
		a.Tags = nil
		header = s.withInherited(user, a)
		if err = send(header); err == nil {
			s.noTags.Store(true)
		}
	}
	return withHeaderHint(err, header)
}

// refusesHeader reports whether err may indicate that the server does not support one of the request headers.
func refusesHeader(err error) bool {
	return errors.Is(err, storage.ErrUnsupported) || hasCode(err, "InvalidArgument")
}

// hasCode reports whether err is a response with the given error code.
func hasCode(err error, code string) bool {
	answer, ok := errors.AsType[*ResponseError](err)
	return ok && answer.Code == code
}

// withInherited returns the user's headers plus headers for the inherited attributes. The user's headers take
// precedence.
func (s *Backend) withInherited(user http.Header, a content.Attributes) http.Header {
	if a.TagsOptional && s.noTags.Load() {
		a.Tags = nil
	}
	tags := url.Values{}
	for key, value := range a.Tags {
		tags.Set(key, value)
	}
	inherited := [][2]string{
		{headerTags, strings.ReplaceAll(tags.Encode(), "+", "%20")},
		{headerRedirect, a.Redirect},
		{headerStorageClass, a.Class},
	}
	if user.Get(headerEncryption) == "" {
		inherited = append(inherited, [2]string{headerEncryption, a.Encryption}, [2]string{headerKey, a.Key})
	}
	all := user
	for _, h := range inherited {
		name := h[0]
		value := h[1]
		if value == "" || len(user.Values(name)) > 0 {
			continue
		}
		if all = all.Clone(); all == nil {
			all = http.Header{}
		}
		all.Set(name, value)
	}
	return all
}
