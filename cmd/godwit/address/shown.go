package address

import (
	"godwit/cmd/godwit/terminal"
	"godwit/transfer/place"
)

// ShownPlace returns a destination as it is shown to users.
func ShownPlace(destination string) string {
	if path, isFile := place.FilePath(destination); isFile {
		return terminal.Printable(path)
	}
	return terminal.Printable(destination)
}
