package create

import (
	"fmt"
	"io"
	"path"
	"strings"
	"unicode/utf8"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// maxTextFile is the size limit in bytes for a file whose text is embedded in a request.
const maxTextFile = 1 << 20

// makeForm builds a form from the --form flags, in order.
func (u *uploader) makeForm() (*pb.Form, error) {
	form := &pb.Form{}
	if u.related {
		form.Subtype = "related"
	}
	for i, text := range u.form {
		part, err := parsePart(text, u.App.Stdin, u.local())
		if err != nil {
			return nil, cli.WithLocation(err, fmt.Sprintf("form field %d", i+1))
		}
		form.Parts = append(form.Parts, part)
	}
	return form, nil
}

// parsePart parses name=value, name=@path or name=<path, followed by options. Its errors never
// contain a value, which may be a password.
func parsePart(text string, stdin io.Reader, local bool) (*pb.FormPart, error) {
	name, rest, found := strings.Cut(text, "=")
	if !found {
		return nil, cli.Usagef("expected name=value, name=@path or name=<path")
	}
	part := &pb.FormPart{Name: name}
	kind, rest := cutKind(rest)
	value, options, err := cutOptions(rest, kind != 0)
	if err != nil {
		return nil, err
	}
	switch kind {
	case '@':
		err = storedPart(part, value, local)
	case '<':
		part.Text, err = readValue(value, stdin)
	default:
		part.Text = value
	}
	if err != nil {
		return nil, err
	}
	if name, ok := options["filename"]; ok {
		part.FileName = name
	}
	if t := options["type"]; t != "" {
		part.Headers = []*pb.Header{{Name: "Content-Type", Value: t}}
	}
	return part, nil
}

// cutKind splits off the leading @ or < that marks a path. kind is 0 if there is none.
func cutKind(s string) (kind byte, rest string) {
	if s != "" && (s[0] == '@' || s[0] == '<') {
		return s[0], s[1:]
	}
	return 0, s
}

// cutOptions splits off ;type=… and ;filename=… at the end. A path in double
// quotes is taken literally.
func cutOptions(s string, isPath bool) (value string, options map[string]string, err error) {
	options = map[string]string{}
	if isPath && strings.HasPrefix(s, `"`) {
		end := strings.Index(s[1:], `"`)
		if end < 0 {
			return "", nil, cli.Usagef("missing closing quote")
		}
		value = s[1 : 1+end]
		s = s[2+end:]
		if s != "" && !strings.HasPrefix(s, ";type=") && !strings.HasPrefix(s, ";filename=") {
			return "", nil, cli.Usagef("only ;type= and ;filename= are allowed after the path")
		}
	}
	for {
		at := max(strings.LastIndex(s, ";type="), strings.LastIndex(s, ";filename="))
		if at < 0 {
			return value + s, options, nil
		}
		key, option, _ := strings.Cut(s[at+1:], "=")
		if _, twice := options[key]; twice {
			return "", nil, cli.Usagef("%s specified more than once", key)
		}
		options[key] = strings.Trim(option, `"`)
		if options[key] == "" {
			return "", nil, cli.Usagef("%s must not be empty", key)
		}
		s = s[:at]
	}
}

// storedPart sets a part's source to a file or object, and uses the source's base name as the part's file name.
func storedPart(part *pb.FormPart, source string, local bool) error {
	if source == "" || source == standardStream {
		return cli.Usagef("missing path; use name=<- to read text from standard input")
	}
	url, err := sourceURL(source, local)
	if err != nil {
		return err
	}
	part.Source = &pb.Endpoint{Url: url}
	part.FileName = path.Base(place.Literal(url))
	return nil
}

// readValue reads the value of a form field from a file or standard input. The value is sent as it
// is, with its line endings.
func readValue(name string, stdin io.Reader) (string, error) {
	text, err := cli.File{Flag: "--form", Name: name, Stdin: stdin, MaxSize: maxTextFile}.Bytes()
	if err != nil {
		return "", err
	}
	if !utf8.Valid(text) {
		return "", cli.Usagef("--form: file is not valid UTF-8")
	}
	return string(text), nil
}

// formIdentity returns a key that is the same for identical forms.
func formIdentity(f *pb.Form) string {
	var b strings.Builder
	b.WriteString("form " + f.GetSubtype())
	for _, p := range f.GetParts() {
		for _, s := range []string{p.GetName(), p.GetFileName(), p.GetText(), p.GetSource().GetUrl()} {
			fmt.Fprintf(&b, "\x00%d:%s", len(s), s)
		}
		for _, h := range p.GetHeaders() {
			fmt.Fprintf(&b, "\x00%s: %s", h.GetName(), h.GetValue())
		}
	}
	return b.String()
}
