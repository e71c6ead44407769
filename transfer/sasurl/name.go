package sasurl

import "strings"

// NameProblem explains how Azure would silently change a blob name and how to avoid that. It returns "" if Azure keeps
// the name.
func NameProblem(name string) string {
	switch {
	case strings.Contains(name, `\`):
		return "Azure converts backslashes in names to slashes; rename or exclude the file"
	case strings.Contains(name+"/", "./"):
		return "Azure strips trailing dots from names; rename or exclude the file or folder"
	}
	return ""
}
