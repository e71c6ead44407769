// Package uitest looks at the web page with a real browser, on nodes in processes of
// their own.
package uitest

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"godwit/client"
	"godwit/node"
	"godwit/node/config"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// configEnv has this program serve as the node that a file describes.
const configEnv = "GODWIT_UITEST_CONFIG"

// patience bounds what one test waits for altogether.
const patience = 30 * time.Second

func TestMain(m *testing.M) {
	if file := os.Getenv(configEnv); file != "" {
		if err := serve(file); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	// The tests wait for processes more than they compute.
	if err := flag.Set("test.parallel", "4"); err != nil {
		panic(err)
	}
	code := m.Run()
	browser.close()
	os.Exit(code)
}

func serve(file string) error {
	cfg, err := config.Load(file)
	if err != nil {
		return err
	}
	n, err := node.New(cfg)
	if err != nil {
		return err
	}
	fmt.Println(n.Addr())
	return n.Run(context.Background())
}

// server is a node in a process of its own.
type server struct {
	*client.Client
	name, url, files string
	config, log      string
	process          *exec.Cmd
}

// newServer starts a node; settings are lines of its configuration.
func newServer(t *testing.T, name string, settings ...string) *server {
	t.Helper()
	dir := t.TempDir()
	s := &server{name: name, files: filepath.Join(dir, "files"), config: filepath.Join(dir, "config.yaml"), log: filepath.Join(dir, "log")}
	if err := os.Mkdir(s.files, 0o700); err != nil {
		t.Fatal(err)
	}
	lines := append([]string{
		"name: " + name, "data-dir: " + filepath.Join(dir, "data"), "egress-allow: [127.0.0.1/32]",
		"api-addr: " + webtest.FreeAddress(), "remote-addr: 127.0.0.1:0", "gossip-addr: 127.0.0.1:0",
	}, settings...)
	if !strings.Contains(strings.Join(settings, " "), "file-root") {
		lines = append(lines, "file-root: "+s.files)
	}
	s.write(t, lines)
	s.start(t)
	return s
}

func (s *server) write(t *testing.T, lines []string) {
	t.Helper()
	if err := os.WriteFile(s.config, []byte(strings.Join(lines, "\n")), 0o600); err != nil {
		t.Fatal(err)
	}
}

func (s *server) start(t *testing.T) {
	t.Helper()
	logged, err := os.OpenFile(s.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = logged.Close() }() // the process has its own
	process := exec.Command(os.Args[0])   //nolint:noctx // it ends by kill
	process.Env, process.Stderr = append(os.Environ(), configEnv+"="+s.config), logged
	out, err := process.StdoutPipe()
	if err == nil {
		err = process.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	s.process = process
	t.Cleanup(func() { s.kill() })
	address, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		said, _ := os.ReadFile(s.log)
		t.Fatalf("%s does not start: %v\n%s", s.name, err, said)
	}
	s.url = "http://" + strings.TrimSpace(address)
	s.Client, err = client.New(client.Config{Servers: []string{s.url}, Token: testToken, RepeatFor: patience})
	if err != nil {
		t.Fatal(err)
	}
}

// kill is kill -9.
func (s *server) kill() {
	_ = s.process.Process.Kill()
	_ = s.process.Wait()
}

// download starts one.
func (s *server) download(t *testing.T, id, source, name string) *pb.Transfer {
	t.Helper()
	return s.create(t, id, source, name, true)
}

// idle creates a download that nobody starts.
func (s *server) idle(t *testing.T, id, source, name string) {
	t.Helper()
	s.create(t, id, source, name, false)
}

func (s *server) create(t *testing.T, id, source, name string, start bool) *pb.Transfer {
	t.Helper()
	place := url.URL{Scheme: "file", Path: filepath.Join(s.files, name)}
	got, err := s.Create(t.Context(), &pb.Transfer{
		Id: id, Source: &pb.Endpoint{Url: source}, Destination: &pb.Endpoint{Url: place.String()}, PartSize: 1 << 20, Connections: 1,
	}, start)
	if err != nil {
		t.Fatal(err)
	}
	return got
}

// browser is one for all tests; each has a tab that knows nothing of the others.
var browser shared

type shared struct {
	once sync.Once
	ctx  context.Context
	stop context.CancelFunc
	err  error
}

func (b *shared) open(t *testing.T) context.Context {
	t.Helper()
	program, err := exec.LookPath("chromium")
	if err != nil {
		webtest.Missing(t, err)
	}
	b.once.Do(func() {
		options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(program), chromedp.NoSandbox)
		allocator, stop := chromedp.NewExecAllocator(context.Background(), options...)
		ctx, closeTab := chromedp.NewContext(allocator)
		b.ctx, b.stop = ctx, func() { closeTab(); stop() }
		b.err = chromedp.Do(ctx)
	})
	if b.err != nil {
		t.Fatalf("%s does not start: %v", program, b.err)
	}
	return b.ctx
}

func (b *shared) close() {
	if b.stop != nil {
		b.stop()
	}
}

// step is something that is done in the browser.
type step = chromedp.Action[chromedp.Void]

// tab is a page in the browser. A test fails when the page has an error, or asks
// anybody but its node.
type tab struct {
	t   *testing.T
	ctx context.Context
}

// visit opens an address such as "#/nodes" of the page that a node serves.
func visit(t *testing.T, s *server, address string, before ...step) *tab {
	t.Helper()
	p := &tab{t: t}
	ctx, closeTab := chromedp.NewContext(browser.open(t), chromedp.WithNewBrowserContext(),
		chromedp.WithListener(func(event any) { p.judge(event, s.url) }))
	t.Cleanup(closeTab)
	if err := chromedp.Do(ctx); err != nil {
		t.Fatal(err)
	}
	var cancel context.CancelFunc
	p.ctx, cancel = context.WithTimeout(ctx, patience)
	t.Cleanup(cancel)
	p.do(append(before, chromedp.Navigate(s.url+"/ui/"+address))...)
	return p
}

func (p *tab) judge(event any, allowed string) {
	switch e := event.(type) {
	case *runtime.EventExceptionThrown:
		text := e.ExceptionDetails.Text
		if e.ExceptionDetails.Exception != nil {
			text = e.ExceptionDetails.Exception.Description
		}
		p.t.Errorf("the page has an error: %s", text)
	case *log.EventEntryAdded:
		if e.Entry.Source != log.EntrySourceNetwork && e.Entry.Level != log.EntryLevelVerbose {
			p.t.Errorf("the browser says: %s", e.Entry.Text)
		}
	case *network.EventRequestWillBeSent:
		if !strings.HasPrefix(e.Request.URL, allowed+"/") && !strings.HasPrefix(e.Request.URL, "data:") {
			p.t.Errorf("the page asks %s", e.Request.URL)
		}
		if strings.Contains(e.Request.URL, testToken) {
			p.t.Errorf("a token is in the URL %s", e.Request.URL)
		}
	}
}

func (p *tab) do(steps ...step) {
	p.t.Helper()
	if err := chromedp.Do(p.ctx, steps...); err != nil {
		p.t.Fatalf("%v\n%s", err, p.text("body"))
	}
}

// value is that of an expression in the page.
func value[T any](p *tab, expression string, args ...any) T {
	p.t.Helper()
	got, err := chromedp.Run(p.ctx, chromedp.Evaluate[T](fmt.Sprintf(expression, args...), chromedp.EvalAwaitPromise))
	if err != nil {
		p.t.Fatalf("%s: %v\n%s", expression, err, p.text("body"))
	}
	return got
}

// until waits for an expression to become true.
func (p *tab) until(expression string, args ...any) {
	p.t.Helper()
	value[bool](p, `new Promise((found) => {
		const look = () => { (%s) ? found(true) : setTimeout(look, 20); };
		look();
	})`, fmt.Sprintf(expression, args...))
}

// shows waits for a text in an element.
func (p *tab) shows(selector, text string) {
	p.t.Helper()
	p.until(`document.querySelector(%q)?.innerText.includes(%q)`, selector, text)
}

// text is what a person sees in an element, also after the test has run out of time.
func (p *tab) text(selector string) string {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(p.ctx), time.Second)
	defer cancel()
	text, _ := chromedp.Run(ctx, chromedp.Evaluate[string](fmt.Sprintf(`document.querySelector(%q)?.innerText ?? ''`, selector)))
	return text
}

// press clicks the button or link with this name.
func (p *tab) press(name string) {
	p.t.Helper()
	p.until(`(() => {
		const found = [...document.querySelectorAll('button, a, summary, input')].find((e) => (e.ariaLabel ?? e.innerText) === %q);
		found?.click();
		return found;
	})()`, name)
}

// write types a text into a field.
func (p *tab) write(field, text string) {
	p.t.Helper()
	p.do(chromedp.SendKeys(chromedp.CSS("[name="+field+"]"), text))
}

// evaluate runs a script in the page.
func evaluate(script string, args ...any) step {
	return chromedp.Evaluate[chromedp.Void](fmt.Sprintf(script, args...))
}

// fits fails when a person must scroll sideways.
func (p *tab) fits() {
	p.t.Helper()
	if wide := value[int](p, `document.documentElement.scrollWidth - innerWidth`); wide > 0 {
		p.t.Errorf("%s is %d px wider than the window", value[string](p, `location.hash`), wide)
	}
}
