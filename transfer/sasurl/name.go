package sasurl

import "strings"

// NameProblem says how Azure would silently change the name of a blob, and what to do. It returns "" if
// Azure keeps the name.
func NameProblem(name string) string {
	switch {
	case strings.Contains(name, `\`):
		return "Azure turns a backslash into a slash; rename or exclude the file"
	case strings.Contains(name+"/", "./"):
		return "Azure drops the dot at the end of the name of a file or folder; rename or exclude it"
	}
	return ""
}
