package warm

import (
	"maps"
	"net/url"
	"path"
	"slices"
	"strings"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Label is the label of all downloads of a set. Its value is the set's name.
const Label = "warm-set"

// Request returns the spec of an item's download in this run. Repeated calls return the same spec.
func (s *State) Request(i *Item) (request.Spec, *errcode.Error) {
	d := s.Spec.Download
	d.Source = d.Source.MovedTo(place.Of(i.URL))
	d.Mirrors = place.OfAll(i.Mirrors)
	d.Destination.Place = s.destination(i)
	ns, run := namespace.Split(s.Run)
	d.ID = run + "-" + request.DeriveID(i.Name, "")[1:17]
	d.CompletionGroup = run
	if latest := i.Latest(); latest != nil && latest.Destination != d.Destination.URL() {
		d.Previous = place.Of(latest.Destination)
	}
	d.Labels = maps.Clone(d.Labels)
	if d.Labels == nil {
		d.Labels = map[string]string{}
	}
	d.Labels[Label] = namespace.Plain(s.Spec.Name)
	if i.Size > 0 {
		d.Size = i.Size
	}
	if i.Checksum != "" {
		sum, e := content.ReadChecksum(i.Checksum)
		if e != nil {
			return d.In(ns), e
		}
		d.Declare(sum)
	}
	if d.Source.Scheme().IsLocal() && s.Spec.Download.Source.Scheme().OverNetwork() {
		return d.In(ns), errcode.Invalid(errcode.URLScheme, "source", "a list fetched from a server must not refer to local files")
	}
	d.Source.Headers = s.headers(d.Source.Place)
	if slices.ContainsFunc(i.Headers, place.Header.IsAuthorization) { // the item's login takes precedence
		d.Source.Headers = slices.DeleteFunc(slices.Clone(d.Source.Headers), place.Header.IsAuthorization)
	}
	d.Source.Headers = slices.Concat(d.Source.Headers, i.Headers)
	d, e := request.Normalize(d)
	return d.In(ns), e
}

// destination returns the destination of an item's next version. If several versions are kept,
// each has its own name, so that no file changes while it is read.
func (s *State) destination(i *Item) place.Place {
	if s.Spec.Keep == 1 {
		return s.Spec.Download.Destination.Below(i.Name)
	}
	folder, name := path.Split(i.Name)
	return s.Spec.Download.Destination.Below(folder + s.Started.Format(stampLayout) + "-" + name)
}

// headers returns the configured headers that may be sent to source. Credentials are sent only to the server that hosts
// the URL list. Local files and buckets get no headers, and other non-HTTP servers get only the Basic credentials.
func (s *State) headers(source place.Place) []place.Header {
	scheme := source.Scheme()
	home := s.Spec.Download.Source.URL()
	trusted := home == "" || sameServer(home, source.URL())
	return slices.DeleteFunc(slices.Clone(s.Spec.Download.Source.Headers), func(h place.Header) bool {
		isBasicLogin := h.IsAuthorization() && strings.HasPrefix(h.Value, "Basic ")
		applies := scheme.OverHTTP() || (scheme.HasHost() && isBasicLogin)
		leaks := !trusted && h.StaysWithServer()
		return !applies || leaks
	})
}

// sameServer reports whether two URLs are valid and have the same scheme, host and port.
func sameServer(a, b string) bool {
	first, errFirst := url.Parse(a)
	second, errSecond := url.Parse(b)
	if errFirst != nil || errSecond != nil {
		return false
	}
	return first.Scheme == second.Scheme && first.Host == second.Host
}
