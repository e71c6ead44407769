package azure

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"
	"github.com/minio/crc64nvme"

	"godwit/storage"
	"godwit/storage/backend"
)

// Azure has no uploads: the uncommitted blocks of all writers share the name of the blob, and the last block with an
// id wins. So an id names the attempt, the position and the content of its block. No other attempt can then replace
// a block, and the list of blocks is all that is needed to resume.
//
// These are the offsets of the fields of an id. It begins with the number of the part.
const (
	idAttempt = 2 // a hash of the token
	idOffset  = 19
	idTag     = 27 // the ETag of the part
	// idLength is the same as in AzCopy.
	idLength = 36
)

// The limits for the length of an id in bytes: Azure's, and what keeps attempts apart.
const (
	maxIDLength = 64
	minIDLength = 6
	// minSingleIDLength applies to the only block of a blob, whose id is all hash.
	minSingleIDLength = 3
)

// sentTag returns the ETag of a part that was sent with a checksum.
func sentTag(crc uint64) string { return fmt.Sprintf("00%016x", crc) }

// copiedTag returns the ETag of a part that the server has copied.
func copiedTag(from backend.CopySource) string {
	return fmt.Sprintf("01%016x", crc64nvme.Checksum([]byte(from.URL+from.ETag)))
}

// blockIDs makes the ids of one attempt.
type blockIDs struct {
	token string
	// length is idLength, unless another tool has left blocks with ids of another length. Azure accepts only one
	// length at a time, and such blocks cannot be removed without a write to the blob.
	length int
	// scope is the encryption scope that each block must name, or "" for that of the container.
	scope string
}

// suffice reports whether the ids are long enough for a blob of a size, which may be unknown.
func (ids blockIDs) suffice(size int64) bool {
	if size > 0 && size <= preferredBlock {
		return ids.length >= minSingleIDLength
	}
	return size == 0 || ids.length >= minIDLength
}

// uploadID returns the Upload.ID from which idsOf restores ids.
func (ids blockIDs) uploadID() string {
	return strings.TrimSuffix(ids.token+":"+strconv.Itoa(ids.length)+":"+ids.scope, ":")
}

func idsOf(up backend.Upload) (blockIDs, error) {
	token, rest, _ := strings.Cut(up.ID, ":")
	digits, scope, _ := strings.Cut(rest, ":")
	length, err := strconv.Atoi(digits)
	if err != nil || length < 1 || length > maxIDLength {
		return blockIDs{}, &storage.Error{Op: "find upload", Name: up.Name, Kind: backend.ErrNoUpload}
	}
	return blockIDs{token: token, length: length, scope: scope}, nil
}

// of returns the id of a part, in base64. An id that is too short for the fields has their hash instead.
func (ids blockIDs) of(part backend.Part) string {
	id := make([]byte, maxIDLength)
	attempt := sha256.Sum256([]byte(ids.token))
	tag, _ := hex.DecodeString(part.ETag) // the server has no block for an invalid tag
	binary.BigEndian.PutUint16(id, uint16(part.Number))
	copy(id[idAttempt:idOffset], attempt[:])
	binary.BigEndian.PutUint64(id[idOffset:], uint64(part.Offset))
	copy(id[idTag:idLength], tag)
	sum := sha256.Sum256(id)
	switch {
	case ids.length < minIDLength: // the only block of a blob needs no number
		copy(id, sum[:])
	case ids.length < idLength:
		copy(id[idAttempt:], sum[:])
	}
	return base64.StdEncoding.EncodeToString(id[:ids.length])
}

// parse returns the part in a block. The length of ids is not used.
func (ids blockIDs) parse(block *blockblob.Block) (part backend.Part, ours bool) {
	id := rawID(block)
	if len(id) < idLength || len(id) > maxIDLength {
		return part, false
	}
	part = backend.Part{
		Number: int(binary.BigEndian.Uint16(id)),
		Offset: int64(binary.BigEndian.Uint64(id[idOffset:])),
		Size:   value(block.Size),
		ETag:   hex.EncodeToString(id[idTag:idLength]),
	}
	if crc := binary.BigEndian.Uint64(id[idTag+1:]); part.ETag == sentTag(crc) {
		part.CRC64 = crc
	}
	ids.length = len(id)
	return part, ids.of(part) == value(block.Name)
}

func rawID(block *blockblob.Block) []byte {
	id, _ := base64.StdEncoding.DecodeString(value(block.Name)) // an invalid id is not ours
	return id
}
