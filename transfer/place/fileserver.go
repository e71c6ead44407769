package place

import (
	"strconv"
	"strings"

	"godwit/internal/lazyregexp"
	"godwit/transfer/errcode"
)

// nameLetters escapes "?" and "#" in a file name, which would otherwise end the URL's path.
var nameLetters = strings.NewReplacer("?", "%3F", "#", "%23")

// pathOnServer escapes the special characters of file names, and removes the transfer type that RFC
// 1738 allows in FTP URLs.
func pathOnServer(scheme Scheme, path string) string {
	if scheme.typeCode {
		for strings.HasSuffix(path, ";type=i") {
			path = strings.TrimSuffix(path, ";type=i")
		}
	}
	return nameLetters.Replace(path)
}

// explicitPort matches a host with a port.
var explicitPort = lazyregexp.New(`:\d+$`)

// NormalizeRemote is like [NormalizeURL], but accepts a file on any kind of server. File server URLs have no query or
// fragment.
func NormalizeRemote(raw, field string) (string, *errcode.Error) {
	if !SchemeOf(raw).ServesFiles() {
		return normalizeURL(raw, field, Scheme.HasHost)
	}
	canonical, err := normalizeFile(raw, field)
	if err == nil && strings.HasSuffix(canonical, "/") {
		return "", errcode.Invalid(errcode.URLInvalid, field, "URL refers to a folder%s; specify a file", WhyFolder(raw))
	}
	return canonical, err
}

// normalizeFile is like NormalizeRemote, but accepts only file servers, and also accepts folders.
func normalizeFile(raw, field string) (string, *errcode.Error) {
	if SchemeOf(raw).Repositories {
		p, err := ParseRepoPath(raw, field)
		if err != nil {
			return "", err
		}
		return p.String(), nil
	}
	name, rest, _ := strings.Cut(raw, "://")
	host, path, _ := strings.Cut(rest, "/")
	if strings.ContainsAny(host, "?#") {
		return "", errcode.Invalid(errcode.URLHost, field, "invalid host name in URL")
	}
	scheme := SchemeNamed(name)
	if path = pathOnServer(scheme, path); path == "~" && scheme.SSH {
		path = "~/" // the home folder
	}
	if isAlias := !strings.EqualFold(name, scheme.Name); isAlias && !explicitPort().MatchString(host) {
		host += ":" + strconv.Itoa(scheme.PlainPort)
	}
	canonical, err := normalizeURL(scheme.Name+"://"+host+"/"+path, field, Scheme.ServesFiles)
	if err != nil {
		return "", err
	}
	if why := scheme.RefusesName(DecodeEscapes(path)); why != "" {
		return "", errcode.Invalid(errcode.URLInvalid, field, "%s", why)
	}
	return canonical, nil
}
