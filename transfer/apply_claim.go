package transfer

import (
	"crypto/sha256"
	"fmt"

	"godwit/transfer/content"
	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/syncid"
)

// This file lets downloads that share only a destination resume each other's partial files; see docs/adr/claims.md.

// UsesClaims reports whether the transfer takes the claim on its destination whenever it runs.
func (s *State) UsesClaims() bool {
	spec := &s.Spec
	fromClient := spec.Stream || spec.Outgoing.Spooled
	keepsAllBytes := spec.WindowSize == 0
	return s.Traits.Claims && keepsAllBytes && !fromClient && !spec.RemoveSource
}

// ClaimKey returns the [content.Claim.Key] of the request. A checksum identifies the file, whatever its source.
func (s *State) ClaimKey() string {
	spec := s.Spec
	identity := fmt.Sprint(spec.Checksums())
	switch {
	case !spec.OnlyReads():
		return ""
	case spec.HasChecksum():
	case !spec.ContinueFrom.IsZero(): // the first bytes are not from the source
		return ""
	default:
		spec.ID = ""
		spec.Source.Place = place.Of(place.WithoutSignature(spec.Source.URL()))
		identity = spec.Identity() + spec.Source.UserKey() + spec.Site
	}
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, identity, spec.RemoteTime)))
}

// ClaimContent describes the current generation for the claim.
func (s *State) ClaimContent() content.Claim {
	gen := &s.Gen
	fromOtherSource := gen.Source != 0 && !s.Spec.HasChecksum()
	// Another download would lose the warning, and would take a page for an error message.
	if fromOtherSource || gen.Warning != nil || s.Response.Page() {
		return content.Claim{}
	}
	c := content.Claim{Key: s.ClaimKey(), Validator: gen.Validator.Concealed(), Size: gen.Plan.Size, ServerChecksum: gen.ServerChecksum}
	if gen.Resumable {
		c.PartSize = gen.Plan.PartSize
	}
	return c
}

// AcceptsDelivery reports whether the result may be a file that another download of the same request wrote. Scripts use
// an explicit --if-exists fail as a lock, so that one must fail.
func (s *State) AcceptsDelivery() bool {
	spec := &s.Spec
	_, ofSync := syncid.SyncOf(spec.ID)
	wantsContent := spec.Updates || spec.KeepIdentical || spec.Replaces()
	lacksDigest := spec.WantSHA256 && spec.SHA256 == ""
	return (wantsContent || ofSync || s.KeepsEqual()) && !lacksDigest
}

func (m *machine) claim() {
	token := m.nextToken()
	if m.Gen.Upload != (UploadRef{}) {
		token = m.Gen.Token
	}
	m.do(Claim{Token: token, NextToken: m.nextToken()})
}

func (m *machine) onClaimed(ev Claimed) {
	if !m.running() {
		return
	}
	if ev.InsteadOf != nil {
		m.MaybeBegun = ev.InsteadOf.Retry
		m.do(Halt{}) // closes the response, which starts at byte 0
	}
	m.Delivery = ev.Delivery
	switch {
	case ev.Adopted != (UploadRef{}):
		m.adopt(ev)
	case ev.Delivery == nil:
		m.continueCopy()
	case m.Spec.HasChecksum(): // the other download verified it
		m.acceptDelivery(content.Validator{})
	case ev.InsteadOf != nil && m.isDelivered():
		m.acceptDelivery(m.Gen.Validator)
	default:
		m.checkDelivery()
	}
}

// adopt continues the partial file of another download. Its source counts as replaced, so the next response must show
// that it has the same content.
func (m *machine) adopt(ev Claimed) {
	garbage := m.releaseUploads()
	m.Gen = Generation{
		Number:         m.Gen.Number + 1,
		Source:         sourceReplaced,
		Validator:      ev.Content.Validator,
		Plan:           parts.Plan{Size: ev.Content.Size, PartSize: ev.Content.PartSize},
		Resumable:      true,
		Mixed:          m.Spec.HasChecksum(),
		Adopted:        true,
		Token:          m.nextToken(),
		Upload:         ev.Adopted,
		ServerChecksum: ev.Content.ServerChecksum,
	}
	m.SHA256 = ""
	m.MaybeBegun = false
	m.Begins++
	m.persist()
	m.removeAll(garbage)
	m.do(ListParts{Upload: m.Gen.Upload})
}

// hasUnconfirmedParts reports whether no response has matched the adopted partial file yet. If one contradicts it, it is
// discarded at once, because it would make every job fail whose link works only once.
func (s *State) hasUnconfirmedParts() bool { return s.Gen.Adopted && s.Gen.Source == sourceReplaced }

// checkDelivery asks the source whether the delivered file is current. If it is not, it is an earlier download of the
// same request, which an update may replace.
func (m *machine) checkDelivery() {
	if m.Spec.Updates {
		m.Spec.ReplaceETag = m.Delivery.Replaceable
	}
	m.Replaceable = m.Delivery.Replaceable
	m.dropGeneration()
	m.open()
}

// isDelivered reports whether another download delivered the version that the source has just sent.
func (s *State) isDelivered() bool {
	if s.Delivery == nil || s.Delivery.Size != s.Gen.Plan.Size {
		return false
	}
	theirs := s.Delivery.Validator
	return theirs.Strong() && theirs.Comparable(s.Gen.Validator) && theirs.Same(s.Gen.Validator)
}

func (m *machine) acceptDelivery(source content.Validator) {
	if m.takeAsResult(source, m.Delivery.Size) {
		m.Gen.Stored = m.Delivery.ETag
		m.Gen.Token = m.Delivery.Token
		m.end(PhaseCompleted, nil)
	}
}
