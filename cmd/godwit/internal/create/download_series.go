package create

import (
	"net/url"

	"godwit/cmd/godwit/internal/submit"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// Building a protobuf message for every line would dominate the startup time of a long list. Consecutive downloads that
// differ only in their URLs therefore share the first one's options. See TestSeriesChangesNoRequest.

// series caches the most recent download request so that subsequent downloads can reuse its options.
type series struct {
	key  seriesKey
	last submit.Request
	// setID derives the ID of a download whose URLs are canonical.
	setID func(*pb.Transfer)
}

// seriesKey holds the parts of the source and destination that [requestBuilder.build] depends on. Downloads with equal
// keys can share their options.
type seriesKey [2]struct{ scheme, host, remote string }

// seriesKeyOf returns the key that determines which downloads can share f's options. The boolean is false if the
// options depend on anything else.
func (dl *downloader) seriesKeyOf(f *file) (seriesKey, bool) {
	key := seriesKey{
		{f.from.Scheme().Name, f.from.Host(), f.from.remote},
		{f.to.Scheme().Name, f.to.Host(), f.to.remote},
	}
	if !dl.requests.connector.netrc.IsEmpty() || dl.both.user+dl.source.user != "" {
		if _, err := url.Parse(f.from.URL()); err != nil { // an invalid URL gets no password; see [server.addLogin]
			return key, false
		}
	} else if f.from.Scheme().TakesHTTPOptions() {
		key[0].scheme = "http"
		key[0].host = ""
	}
	_, userinfo := place.CutLogin(f.from.URL())
	return key, userinfo+dl.cookieFile+dl.transfer.GetId() == "" && len(f.entry.Headers)+len(f.entry.Mirrors) == 0
}

// packedRequest is like [downloader.request], but returns the compact representation that is used to save memory for
// input lists.
func (dl *downloader) packedRequest(f *file) (r *submit.Request, err error) {
	s := &dl.series
	key, mayShare := dl.seriesKeyOf(f)
	if mayShare && s.setID != nil && key == s.key && hasCanonicalURLs(f) {
		r = s.last.WithURLs(f.from.URL(), f.to.URL(), s.setID)
		s.last = *r
		return r, nil
	}
	t, err := dl.request(f)
	if err != nil {
		return nil, err
	}
	r = dl.requests.Pack(t)
	if mayShare {
		form := dl.curl.data()
		*s = series{key: key, last: *r}
		s.setID = func(t *pb.Transfer) { t.Id = downloadID(t, t.GetSource().GetUrl(), t.GetDestination().GetUrl(), form) }
	}
	return r, nil
}

// hasCanonicalURLs reports whether [setDownloadID] would accept a download's URLs unchanged.
func hasCanonicalURLs(f *file) bool {
	source, badSource := place.ParseSource(f.from.URL(), "source")
	destination, badDestination := place.ParseStored(f.to.URL(), "destination")
	if badSource != nil || badDestination != nil {
		return false
	}
	return source.URL() == f.from.URL() && destination.URL() == f.to.URL()
}
