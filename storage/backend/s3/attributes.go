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
	o := content.Object{ETag: info.ETag, Metadata: info.Metadata, MayDropTags: s.mayDropTags()}
	o.Redirect = header.Get(headerRedirect)
	o.Class = header.Get(headerStorageClass)
	o.Key = header.Get(headerKey)
	if o.Key != "" || !aws.IsAWS(s.cfg.Endpoint) { // AWS encrypts every object, and the bucket may ask for more
		o.Encryption = header.Get(headerEncryption)
	}
	o.Tags, err = s.tags(ctx, at.Name())
	o.NoTags = s.noTags.Load() || errors.Is(err, storage.ErrUnsupported)
	switch {
	case errors.Is(err, storage.ErrUnavailable):
		return content.Object{}, backend.StoreError(err)
	case err != nil && info.Tagged:
		o.Hidden = content.HiddenTags
	case errors.Is(err, storage.ErrDenied): // the response to HEAD does not count the tags either
		o.Hidden = content.UnknownTags
	}
	return o, nil
}

// sendInherited calls send, which creates an object or its upload, with the headers of [Backend.withInherited]. If
// the server has no tags, as Cloudflare R2, send is called again without the optional ones.
func (s *Backend) sendInherited(user http.Header, a content.Attributes, send func(http.Header) error) error {
	header := s.withInherited(user, a)
	err := send(header)
	if len(a.Tags) > 0 && a.TagsOptional && refusesHeader(err) {
		a.Tags = nil
		header = s.withInherited(user, a)
		if err = send(header); err == nil {
			s.noTags.Store(true)
		}
	}
	return withHeaderHint(err, header)
}

// refusesHeader reports whether an error may mean that the server does not know a header of the request.
func refusesHeader(err error) bool {
	answer, ok := errors.AsType[*ResponseError](err)
	return errors.Is(err, storage.ErrUnsupported) || (ok && answer.Code == "InvalidArgument")
}

// withInherited returns the user's headers together with those for the inherited attributes that they do not set.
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
