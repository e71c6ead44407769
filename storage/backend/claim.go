package backend

import (
	"context"

	"godwit/transfer/content"
)

// Claimer is a [PartWriter] whose destinations can be claimed, so that downloads which share no state store can find
// each other's partial files. Complete and Abort remove a claim along with its partial file.
type Claimer interface {
	// Claim waits until no other download of this user has the claim on a destination, and takes it. claim is nil if
	// none was taken; the download then proceeds on its own. delivered describes the file at the destination if an
	// awaited download published it, and is zero otherwise.
	Claim(ctx context.Context, at Location, req ClaimRequest) (claim Claim, delivered content.Claim)
}

// ClaimRequest describes the download that wants a claim.
type ClaimRequest struct {
	// Token names the download's own partial file. A claim for that file was left by an earlier run of the download.
	Token string
	// Content, if not nil, is the content of a new claim. Otherwise only an existing claim is taken.
	Content *content.Claim
	// Wait is called repeatedly while another download has the claim, and reports whether to keep waiting.
	Wait func(owner string, theirs content.Claim) bool
}

// Claim is the right to write the partial file of a destination. It is not safe for concurrent use.
type Claim interface {
	// Partial returns the token and the content of the partial file that the claim names. The token is "" if there is none.
	Partial() (token string, c content.Claim)
	// Adopt renames that file for another token, so that its former owner cannot publish it. It reports whether it succeeded.
	Adopt(token string) (Upload, bool)
	// Replace removes that file, and makes the claim name another, which need not exist yet.
	Replace(token string, c content.Claim)
	// Release ends the claim. It stays on the disk only as long as its partial file does.
	Release()
}
