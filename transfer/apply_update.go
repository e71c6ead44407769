package transfer

import (
	"cmp"
	"slices"
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func (m *machine) onUpdate(ev Update) *errcode.Error {
	tooLate := m.endedForGood() && !ev.onlyJoins()
	if m.Purging || tooLate {
		return m.conflict("change", "already finished")
	}
	if ev.changesRequest() && m.active() {
		return m.conflict("change the request of", "pause it first")
	}
	headers, err := ev.headers(m.headersFor(ev.Source))
	if err != nil {
		return err
	}
	if err := m.checkChange(ev.Source, &headers, ev.Network); err != nil {
		return err
	}
	if ev.NameLater && !m.canTakeNameFrom(ev.Source) {
		return m.conflict("rename", "only a download from a web server that has not begun can take the name of a new URL")
	}
	old := m.Spec
	if ev.NameLater {
		m.Spec.NameLater = true
		m.Spec.KeepOtherURL = true
	}
	m.Spec.Server().Headers = headers
	setIfGiven(&m.Spec.Server().Network, ev.Network)
	if ev.ProxyVariables != nil {
		m.Spec.Source.TakeProxyVariables(ev.ProxyVariables)
		m.Spec.Destination.TakeProxyVariables(ev.ProxyVariables)
	}
	before := len(m.Garbage)
	if ev.Source != nil {
		m.replaceSource(*ev.Source)
	}
	garbage := m.Garbage[before:]
	if !m.uploads() && ev.changesRequest() {
		m.takeOverFrom(&old, compareSources(&old, &m.Spec))
	}
	setIfGiven(&m.Spec.Priority, ev.Priority)
	setIfGiven(&m.Spec.Cost, ev.Cost)
	if ev.RateLimit != nil {
		m.Spec.RateLimit = *ev.RateLimit
		m.Spec.RateSchedule = ""
	}
	if ev.RateSchedule != "" {
		m.Spec.RateLimit = 0
		m.Spec.RateSchedule = ev.RateSchedule
	}
	setIfGiven(&m.Spec.Start, ev.Start)
	setIfGiven(&m.Spec.WhileAttached, ev.WhileAttached)
	setIfGiven(&m.Spec.RetryFor, ev.RetryFor)
	setIfGiven(&m.Spec.Group, ev.Group)
	setIfGiven(&m.Spec.CompletionGroup, ev.CompletionGroup)
	m.persist()
	m.removeAll(garbage)
	if m.Phase == PhaseQueued {
		m.do(Queue{NotBefore: m.NotBefore})
	}
	if m.Phase == PhaseQueued && ev.changesRequest() { // the backoff applied to the old request
		m.tryAtOnce()
	}
	return nil
}

// endedForGood reports whether the transfer is finished and cannot be retried.
func (s *State) endedForGood() bool { return s.Phase.Terminal() && s.Phase != PhaseFailed }

// canTakeNameFrom reports whether a new URL may also rename the file. Partial data is stored under the present name.
func (m *machine) canTakeNameFrom(url *string) bool {
	return url != nil && place.SchemeOf(*url).TakesHTTPOptions() && m.Spec.CanNameLater() && !m.hasPlan()
}

// onRenew applies new credentials, unless the transfer is active or will never run again.
func (m *machine) onRenew(ev Renew) {
	if m.active() || m.endedForGood() || m.Purging {
		return
	}
	old := m.Spec
	m.Spec.Source = ev.Source
	m.Spec.Destination = ev.Destination
	if !m.uploads() {
		m.takeOverFrom(&old, CompareRequests(&old, &m.Spec))
	}
	m.persist()
	if m.Phase == PhaseQueued {
		m.tryAtOnce()
	}
}

// TakesRetryForOf reports whether the transfer should use the RetryFor value of a repeated request. A zero value
// applies only to a failed transfer, so that attaching a command to a background transfer does not make it give up
// sooner.
func (s *State) TakesRetryForOf(repeated *request.Spec) bool {
	extends := !s.Phase.Terminal() && repeated.RetryFor != 0
	takes := s.Phase == PhaseFailed || extends
	return takes && !s.Purging && repeated.RetryFor != s.Spec.RetryFor
}

// headersFor returns the headers to keep when the URL changes to url, which is nil if it is unchanged. Credentials are
// kept only for the server they were given for.
func (m *machine) headersFor(url *string) []place.Header {
	server := m.Spec.Server()
	if url == nil || place.KeepsCredentials(server.URL(), *url) {
		return server.Headers
	}
	return slices.DeleteFunc(slices.Clone(server.Headers), place.Header.StaysWithServer)
}

// checkChange validates a new URL together with its headers and network settings. Nil arguments are unchanged.
func (m *machine) checkChange(url *string, headers *[]place.Header, network *place.Network) *errcode.Error {
	if url != nil {
		spec := m.Spec
		server := spec.Server()
		server.Headers = *cmp.Or(headers, &server.Headers)
		server.Network = *cmp.Or(network, &server.Network)
		if err := request.CheckReplacement(spec, *url); err != nil {
			return err
		}
	}
	return m.checkSending(url, headers)
}

// onlyJoins reports whether the update changes nothing but the completion group. Such an update is allowed even for a
// finished transfer.
func (u *Update) onlyJoins() bool {
	switch {
	case u.changesRequest(), u.ProxyVariables != nil, u.RetryFor != nil: // how it is requested
	case u.Priority != nil, u.Cost != nil, u.Start != nil, u.WhileAttached != nil, u.Group != nil: // when it runs
	case u.RateLimit != nil, u.RateSchedule != "": // how fast
	default:
		return u.CompletionGroup != nil
	}
	return false
}

func (u *Update) changesRequest() bool {
	return u.Source != nil || u.Network != nil || u.changesHeaders()
}

func (u *Update) changesHeaders() bool {
	return u.Headers != nil || len(u.RemoveHeaders)+len(u.SetHeaders)+len(u.AppendHeaders) > 0
}

// headers applies the update's header changes to now and returns the result. It validates the result again, because
// headers that are each valid may together exceed the size limit.
func (u *Update) headers(now []place.Header) ([]place.Header, *errcode.Error) {
	if !u.changesHeaders() {
		return now, nil
	}
	if u.Headers != nil {
		now = *u.Headers
	}
	gone := slices.Clone(u.RemoveHeaders)
	for _, h := range u.SetHeaders {
		gone = append(gone, h.Name)
	}
	kept := slices.DeleteFunc(slices.Clone(now), func(h place.Header) bool { return slices.Contains(gone, h.Name) })
	return place.NormalizeHeaders(slices.Concat(kept, u.SetHeaders, u.AppendHeaders))
}

// sourceReplaced is the value of Generation.Source after the URL that supplied the stored bytes was replaced.
const sourceReplaced = -1

// replaceSource switches to a new URL. It keeps the stored bytes; see takeOverFrom.
func (m *machine) replaceSource(url string) {
	m.forgetDelivery()
	if m.uploads() {
		m.redirectSending(url)
		return
	}
	if place.SchemeOf(url).TakesHTTPOptions() {
		url, _, _ = strings.Cut(url, "#")
	}
	m.Spec.Source = m.Spec.Source.MovedTo(place.Of(url))
	m.Spec.SetDisks(request.Disks{Destination: m.Spec.Disks().Destination})
	m.Spec.Mirrors = nil
	m.sourcesReplaced()
}

func (m *machine) sourcesReplaced() {
	m.SourceIndex = 0
	m.SourcesTried = 0
	m.Fallbacks = nil
	if m.hasPlan() {
		m.Gen.Source = sourceReplaced
	}
}

// onReplace switches to a new spec for the same destination. For an upload, only the options listed in
// [request.Spec.WithOptionsOf] change.
func (m *machine) onReplace(spec request.Spec, nonce string) *errcode.Error {
	switch {
	case spec.Stream || m.Spec.Stream:
		return m.conflict("replace", "replacement is not supported for streaming uploads; cancel the transfer and create a new one")
	case spec.Direction != m.Spec.Direction:
		return m.conflict("replace", "direction cannot be changed")
	case m.endedForGood() || m.Purging:
		return m.conflict("replace", "already finished")
	case !spec.Destination.Account.SameServer(m.Spec.Destination.Account):
		return m.conflict("replace", "destination is on a different server")
	case m.active():
		return m.conflict("replace", "pause it first")
	}
	if !m.TakesRetryForOf(&spec) {
		spec.RetryFor = m.Spec.RetryFor
	}
	m.SubmittedAt = m.c.Now
	otherHost := spec.Source.Host() != m.Spec.Source.Host()
	if m.uploads() {
		m.Spec = m.Spec.WithOptionsOf(&spec)
	} else {
		m.replaceDownload(spec, nonce)
	}
	m.persist()
	if m.Phase == PhaseQueued {
		m.do(Queue{NotBefore: m.NotBefore})
	}
	if m.Phase == PhaseQueued && otherHost { // a mirror need not wait out the backoff of the old host
		m.tryAtOnce()
	}
	return nil
}

func (m *machine) replaceDownload(spec request.Spec, nonce string) {
	old := m.Spec
	if !sameMove(&old, &spec) {
		m.forgetDelivery()
	}
	digests := m.Digests()
	spec.ID = old.ID
	spec.Destination.Place = old.Destination.Place
	spec.NameLater = old.NameLater
	spec.KeepOtherURL = old.KeepOtherURL
	spec.WindowSize = old.WindowSize
	spec.Site = place.CompleteSite(old.Site, spec.Site)
	disks := old.Disks()
	if spec.Source.Place != old.Source.Place {
		disks.Source = request.Disk{}
	}
	spec.SetDisks(disks.Or(spec.Disks()))
	m.Spec = spec
	if spec.Source.Place != old.Source.Place || !slices.Equal(spec.Mirrors, old.Mirrors) {
		m.sourcesReplaced()
	}
	if spec.Size != old.Size || !slices.Equal(spec.Checksums(), old.Checksums()) {
		m.Fallbacks = slices.DeleteFunc(slices.Clone(m.Fallbacks), isDrop)
	}
	m.takeOverFrom(&old, CompareRequests(&old, &spec))
	losesServerSide := m.Gen.ServerSide && !m.allowsServerSide()
	if !m.sameBeginning(&old, &spec) || losesServerSide {
		m.forgetDelivery()
		m.dropGeneration()
	}
	if !slices.Equal(digests, m.Digests()) {
		m.Gen.Hashed = nil
		m.Gen.HashedBytes = 0
	}
	if !m.MaybeBegun { // otherwise the old nonce is needed to find the upload
		m.Nonce = nonce
	}
}

// onNamed handles the file name chosen for a download that started with a placeholder name. It saves the name before
// anything is written, so that a crash leaves no partial data under another name.
func (m *machine) onNamed(ev Named) *errcode.Error {
	if !m.running() || m.hasPlan() {
		return m.conflict("name", "transfer is not waiting for a file name")
	}
	m.Spec.Destination.Place = ev.As.Spec.Destination.Place
	m.Spec.ReplaceETag = ev.As.Spec.ReplaceETag
	m.Spec.NameLater = false
	m.persist()
	if ev.As.Skipped {
		m.Gen = ev.As.Gen
		m.Response = ev.As.Response
		m.onDestinationExists()
	}
	return nil
}

// sameBeginning reports whether two specs agree on the settings that are fixed once an object's upload starts: its
// headers, its attributes and, for a stream, the version that it replaces.
func (m *machine) sameBeginning(a, b *request.Spec) bool {
	lacksAttributes := b.KeepsAttributes() && !a.KeepsAttributes() && b.Destination.Scheme() == b.Source.Scheme()
	otherCondition := m.Traits.InOrder && a.ReplaceETag != b.ReplaceETag
	return slices.Equal(a.ObjectHeaders, b.ObjectHeaders) && !lacksAttributes && !otherCondition
}

// setIfGiven sets *field to *value unless value is nil.
func setIfGiven[T any](field, value *T) {
	if value != nil {
		*field = *value
	}
}
