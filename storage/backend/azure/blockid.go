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

// Azure has no upload sessions: all writers stage their uncommitted blocks under the blob's name, and the last block
// written with a given ID wins. A block ID therefore encodes the attempt, the offset and the content checksum. This
// keeps attempts from overwriting each other's blocks, and the block list alone is enough to resume.
//
// These are the field offsets within an ID. The first field is the part number.
const (
	idAttempt = 2 // a hash of the token
	idOffset  = 19
	idTag     = 27 // the part's ETag
	// idLength matches the block ID length of AzCopy.
	idLength = 36
)

// Block ID length limits in bytes. The maximum is set by Azure; the minimum is needed to tell attempts apart.
const (
	maxIDLength = 64
	minIDLength = 6
	// minSingleIDLength is the minimum ID length for a blob that consists of one block. It is lower because that ID
	// does not have to be distinguished from those of other parts.
	minSingleIDLength = 3
)

// sentTag returns the ETag for an uploaded part. Azure blocks have no ETags, so it is derived from the part's checksum.
func sentTag(crc uint64) string { return fmt.Sprintf("00%016x", crc) }

// copiedTag returns the ETag for a part created by a server-side copy. Azure blocks have no ETags, so it is derived
// from the URL and ETag of the source.
func copiedTag(from backend.CopySource) string {
	return fmt.Sprintf("01%016x", crc64nvme.Checksum([]byte(from.URL+from.ETag)))
}

// blockIDs generates the block IDs for one upload attempt.
type blockIDs struct {
	token string
	// length is idLength, unless another tool left blocks with a different ID length. Azure requires all IDs of a blob
	// to have the same length, and leftover blocks can only be removed by writing the blob.
	length int
	// scope is the encryption scope to send with each block, or "" for the container's default.
	scope string
}

// suffice reports whether block IDs of this length can be used to upload a blob of the given size. A blob with several
// blocks, or of unknown size, needs longer IDs than a blob with one.
func (ids blockIDs) suffice(size int64) bool {
	if size > 0 && size <= preferredBlock {
		return ids.length >= minSingleIDLength
	}
	return size == 0 || ids.length >= minIDLength
}

// uploadID encodes ids as an Upload.ID. idsOf decodes it.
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

// of returns the base64-encoded block ID for part. If IDs are too short to hold all of the part's fields, a hash of the
// fields is used instead.
func (ids blockIDs) of(part backend.Part) string {
	id := make([]byte, maxIDLength)
	attempt := sha256.Sum256([]byte(ids.token))
	tag, _ := hex.DecodeString(part.ETag) // an invalid tag matches no block on the server
	binary.BigEndian.PutUint16(id, uint16(part.Number))
	copy(id[idAttempt:idOffset], attempt[:])
	binary.BigEndian.PutUint64(id[idOffset:], uint64(part.Offset))
	copy(id[idTag:idLength], tag)
	sum := sha256.Sum256(id)
	switch {
	case ids.length < minIDLength: // a single-block blob needs no part number
		copy(id, sum[:])
	case ids.length < idLength:
		copy(id[idAttempt:], sum[:])
	}
	return base64.StdEncoding.EncodeToString(id[:ids.length])
}

// parse decodes the part number, offset and ETag from a block's ID, and reports whether the block belongs to this
// upload attempt. The length of the ID need not match ids.length.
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
