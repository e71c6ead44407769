package azure

import (
	"strings"
	"unicode/utf8"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"godwit/storage/backend/objstore"
	"godwit/transfer/sasurl"
)

// maxKey is the maximum length of a blob name in characters.
const maxKey = 1024

// object is a handle for a blob, which may or may not exist.
type object struct {
	*client
	name string
	api  *blockblob.Client
}

// object returns a handle for the named blob. It rejects names that Azure would silently normalize, because the request
// could then affect a different blob.
func (c *client) object(name string) (object, error) {
	containerName, key, _ := strings.Cut(name, "/")
	parent, err := c.container(containerName)
	var problem string
	switch {
	case err != nil:
		return object{}, err
	case key == "":
		problem = "missing blob name after the container"
	case !utf8.ValidString(key):
		problem = "Azure blob names must be valid UTF-8; rename or exclude the file"
	case utf8.RuneCountInString(key) > maxKey:
		problem = "Azure blob names must be at most 1024 characters; rename or exclude the file"
	case sasurl.NameProblem(key) != "":
		problem = sasurl.NameProblem(key)
	default:
		return object{client: c, name: name, api: parent.NewBlockBlobClient(key)}, nil
	}
	return object{}, objstore.Invalid("validate", name, problem)
}

func (c *client) container(name string) (*container.Client, error) {
	plain := strings.TrimPrefix(name, "$") // as in $web and $logs
	if len(plain) < 3 || len(plain) > 63 || strings.Trim(plain, lettersAndDigits+"-") != "" {
		return nil, objstore.Invalid("validate", name,
			"container name must be 3 to 63 lowercase letters, digits or hyphens; use az://CONTAINER/PATH, without the account name")
	}
	return c.service.NewContainerClient(name), nil
}

const lettersAndDigits = "abcdefghijklmnopqrstuvwxyz0123456789"
