package autoindex

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"

	"godwit/internal/network"
)

// pythonTitle is the title prefix of index pages from Python's http.server.
const pythonTitle = "Directory listing for /"

// templates matches the markup of servers whose index pages cannot be recognized by their title alone.
var templates = sync.OnceValue(func() (t struct{ iis, iisSize, artifactory *regexp.Regexp }) {
	t.iis = regexp.MustCompile(`(?i)<title>\S+ - (/[^<]*)</title>\s*</head>\s*<body>\s*<h1>\S+ - /[^<]*</h1>\s*<hr>\s*<pre>`)
	t.iisSize = regexp.MustCompile(`\d[:.]\d\d(?:\D*\s)(\d+) $`)
	t.artifactory = regexp.MustCompile(`<h1>Index of [^<]*</h1>\s*<pre>Name\s+Last modified\s+Size</pre>`)
	return t
})

// recognize identifies IIS and Artifactory by the start of the page.
func (p *htmlPage) recognize(start []byte) {
	if m := templates().iis.FindSubmatch(start); m != nil {
		p.isIndex = true
		p.isIIS = true
		p.titlePath = html.UnescapeString(string(m[1]))
	}
	if templates().artifactory.Match(start) {
		p.isIndex = true
	}
}

// iisSize parses the size at the end of the text before a link. The time in that text is ignored, because the order of
// day and month depends on the server's locale.
func iisSize(text string) (int64, bool) {
	m := templates().iisSize.FindStringSubmatch(text[max(len(text)-maxDetails, 0):])
	if m == nil {
		return 0, false
	}
	return network.ParseNumber(m[1])
}

// plainApacheStart holds the prefixes of the tokens that begin an Apache index without FancyIndexing. Apache puts a
// space before each name.
var plainApacheStart = []string{"<ul>", "<li>", `<a href="`, " "}

// watchForApache detects the Apache index styles that have no sort links. raw is the token's source text.
func (p *htmlPage) watchForApache(token html.Token, raw string) {
	if !strings.HasPrefix(raw, plainApacheStart[p.plainTokens]) {
		p.plainTokens = 0
	}
	if strings.HasPrefix(raw, plainApacheStart[p.plainTokens]) {
		p.plainTokens++
	}
	if p.plainTokens == len(plainApacheStart) {
		p.plainTokens = 0
		if p.link != nil && strings.TrimSpace(raw) == raw[1:] && raw != " " {
			p.foundApache()
			p.resolve(p.link)
		}
	}
	isIcon := token.DataAtom == atom.Img && len(p.lists) > 0
	if isIcon && slices.Contains([]string{"[ICO]", "Icon ", "[PARENTDIR]"}, attribute(token, "alt")) {
		p.foundApache()
	}
}

// foundApache records that Apache generated the page. Its links are relative to the folder, even if a header file has a
// <base> element.
func (p *htmlPage) foundApache() {
	p.isApache = true
	p.base = p.URL
}
