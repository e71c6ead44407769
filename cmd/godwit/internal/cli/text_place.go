package cli

import "godwit/transfer/place"

// ShownPlace returns a destination as it is shown to users.
func ShownPlace(destination string) string {
	if path, isFile := place.FilePath(destination); isFile {
		return Printable(path)
	}
	return Printable(destination)
}
