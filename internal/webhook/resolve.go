package webhook

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"

	"godwit/internal/network"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Resolution is the response of a resolver, a webhook that supplies a new URL or headers for a transfer that cannot
// proceed.
type Resolution struct {
	// URL and Headers, if not nil, replace the transfer's values.
	URL     *string
	Headers *[]place.Header
	// Found is false if the resolver has no result.
	Found bool
}

// Resolve requests a new URL or new headers from a resolver. The request is signed like a delivery.
// A resolver that has a result responds with
//
//	{"url": "https://…", "headers": [{"name": "…", "value": "…"}]}
//
// with either or both fields. Status 204 or 404 means that it has no result. Any other response is
// an error, as in Deliver. Errors contain nothing from the response body.
func (w *Client) Resolve(ctx context.Context, question Delivery) (Resolution, error) {
	ctx, cancel := context.WithTimeout(ctx, deliveryTimeout)
	defer cancel()
	question.ContentType = JSONContentType
	a, err := w.post(ctx, question)
	switch {
	case a.Status == http.StatusNoContent || a.Status == http.StatusNotFound:
		return Resolution{}, nil
	case err != nil:
		return Resolution{}, err
	}
	u, e := network.ParseURL(question.URL)
	if e != nil {
		return Resolution{}, e
	}
	if lost, ok := errors.AsType[*errcode.Error](a.cut); ok {
		return Resolution{}, undelivered(lost, u)
	}
	if a.cut != nil {
		return Resolution{}, badResolution(u, a.Status, "response is too long")
	}
	found, e := parseResolution(a.Body)
	if e != nil {
		return Resolution{}, badResolution(u, a.Status, e.Message)
	}
	return found, nil
}

func badResolution(u *url.URL, status int, why string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.WebhookStatus,
		Op:      "resolve",
		Subject: u.Host,
		Status:  status,
		Message: "invalid resolver response: " + why,
	}
}

// parseResolution parses a resolver's response. Unknown fields are rejected, because ignoring them
// would drop the resolver's instructions.
func parseResolution(body []byte) (Resolution, *errcode.Error) {
	var in struct {
		URL     *string `json:"url"`
		Headers *[]struct {
			Name  string `json:"name"`
			Value string `json:"value"`
		} `json:"headers"`
	}
	dec := json.NewDecoder(bytes.NewReader(body))
	dec.DisallowUnknownFields()
	if dec.Decode(&in) != nil {
		return Resolution{}, errcode.Errorf(errcode.JSON, "expected a JSON object with url and headers")
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return Resolution{}, errcode.Errorf(errcode.JSON, "unexpected data after the JSON object")
	}
	var r Resolution
	if in.URL != nil {
		canonical, err := place.NormalizeReplacement(*in.URL, "url")
		if err != nil {
			return Resolution{}, err
		}
		r.URL = &canonical
	}
	if in.Headers != nil {
		headers := make([]place.Header, len(*in.Headers))
		for i, h := range *in.Headers {
			headers[i] = place.Header{Name: h.Name, Value: h.Value}
		}
		normal, err := place.NormalizeHeaders(headers)
		if err != nil {
			return Resolution{}, err
		}
		r.Headers = &normal
	}
	r.Found = r.URL != nil || r.Headers != nil
	return r, nil
}
