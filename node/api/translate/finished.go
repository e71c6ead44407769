package translate

import (
	"bytes"
	"fmt"
	"slices"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/protos/godwit/v1/godwitv1connect"
)

// Finished returns the JSON input for the task that runs when a completion group finishes. It is the group's API
// message, with all members listed under "transfers".
func Finished(c actors.Completion, members [][]byte) ([]byte, error) {
	group, err := EncodeJSON(ToCompletion(c))
	if err != nil {
		return nil, fmt.Errorf("encode completion group: %w", err)
	}
	return slices.Concat(bytes.TrimSuffix(group, []byte("}")), []byte(`,"transfers":[`), bytes.Join(members, []byte(",")), []byte("]}")), nil
}

// FinishedMember encodes a member transfer as JSON for use with [Finished].
func FinishedMember(member *record.View) ([]byte, error) {
	return EncodeJSON(ToMessage(member))
}

// FinishedSummary is like Finished, but omits the members. Instead, "transfersUrl" is the URL at which they can be
// listed page by page. address is the API's base URL.
func FinishedSummary(c actors.Completion, address string) ([]byte, error) {
	group, err := EncodeJSON(ToCompletion(c))
	if err != nil {
		return nil, fmt.Errorf("encode completion group: %w", err)
	}
	link := address + godwitv1connect.TransferServiceListTransfersProcedure
	return fmt.Appendf(bytes.TrimSuffix(group, []byte("}")), `,"transfersUrl":%q}`, link), nil
}
