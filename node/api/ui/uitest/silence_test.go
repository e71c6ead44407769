//go:build integration

package uitest

import (
	"syscall"
	"testing"
)

// controlTimeouts defines elapse(), which ends the page's pending timeouts of 5 s or more.
const controlTimeouts = `{
	const pending = new Map();
	window.setTimeout = new Proxy(setTimeout, { apply: (real, self, [f, ms]) => {
		const id = real(() => { pending.delete(id); f(); }, ms);
		if (ms >= 5000) pending.set(id, f);
		return id;
	} });
	window.clearTimeout = new Proxy(clearTimeout, { apply: (real, self, [id]) => { pending.delete(id); real(id); } });
	window.elapse = () => [...pending].forEach(([id, f]) => { clearTimeout(id); f(); });
}`

func TestSilentNode(t *testing.T) {
	t.Parallel()
	s := newServer(t, "n1")
	s.idle(t, "one", "one")
	p := visit(t, s, "")
	p.shows("tbody", "one")
	p.do(evaluate(controlTimeouts))
	p.goTo("#/transfers/one")
	p.shows("main", "has not been started")
	p.goTo("#/activity")
	p.shows("tbody", "one")

	check(t, s.process.Process.Signal(syscall.SIGSTOP))
	p.until(`elapse(), document.querySelector('#trouble').innerText.includes('not responding')`)
	p.until(`elapse(), document.querySelector('.top').innerText.includes('No status')`)
	check(t, s.process.Process.Signal(syscall.SIGCONT))
	s.idle(t, "two", "two")
	p.shows("tbody", "two")
	p.until(`document.querySelector('#trouble').innerText === '' && !document.querySelector('.top').innerText.includes('No status')`)
}

// A load balancer may send a request to a silent node. The page repeats a read, but never an action.
func TestRequestsWithoutAResponse(t *testing.T) {
	t.Parallel()
	p := visit(t, sharedServer(t), "#/remotes")
	p.shows("h1", "Remotes")
	p.do(evaluate(controlTimeouts))
	got := value[string](p, `import('./lib/api.js').then(async ({ call, watch }) => {
		const sent = [];
		window.fetch = new Proxy(fetch, { apply: (real, self, [url, init]) => {
			const name = url.pathname.split('/').at(-1);
			if (!name.endsWith('Fake')) return real(url, init);
			if (name === 'quietFake') return Promise.resolve(new Response(new ReadableStream()));
			const repeated = sent.includes(name);
			sent.push(name);
			if (repeated) return Promise.resolve(Response.json('answered'));
			return new Promise((_, reject) => init.signal?.addEventListener('abort', reject));
		} });
		call('Service/DeleteFake');
		const results = Promise.all([call('Service/ListFake'), watch('quietFake', {}).next().catch((error) => error.message)]);
		await new Promise((resolve) => setTimeout(resolve));
		elapse();
		return [...await results, ...sent].join();
	})`)
	if want := "answered,The server is not responding.,DeleteFake,ListFake,ListFake"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSlowReadGetsOneLongTimeout(t *testing.T) {
	t.Parallel()
	p := visit(t, sharedServer(t), "#/remotes")
	p.shows("h1", "Remotes")
	got := value[string](p, `import('./lib/api.js').then(async ({ call }) => {
		const timeouts = [];
		let lastTimeout;
		let delay;
		let skipped = 0;
		Date.now = new Proxy(Date.now, { apply: (real) => real() + skipped });
		window.setTimeout = new Proxy(setTimeout, { apply: (real, self, [f, ms]) => { lastTimeout = ms; return real(f, ms); } });
		window.fetch = new Proxy(fetch, { apply: (real, self, [url, init]) => {
			if (!url.pathname.endsWith('Fake')) return real(url, init);
			timeouts.push(lastTimeout);
			skipped += delay;
			return Promise.resolve(Response.json({}));
		} });
		for (delay of [6000, 6000, 0, 0]) await call('Service/ListFake');
		return timeouts.join();
	})`)
	if want := "5000,40000,40000,5000"; got != want {
		t.Errorf("the reads had the timeouts %s, want %s", got, want)
	}
}

func TestNewGivesUpOnAFrozenNode(t *testing.T) {
	t.Parallel()
	s := newServer(t, "n1")
	site := folderServer(t, nil).GetUrl()
	p := visit(t, s, "#/add")
	p.fill("destination", s.files+"/")
	p.do(evaluate(controlTimeouts))
	check(t, s.process.Process.Signal(syscall.SIGSTOP))
	for _, urls := range []string{site + "a.iso", site + "b.iso\n" + site + "c.iso"} {
		p.fill("urls", urls)
		p.press("Download")
		p.until(`elapse(), document.querySelector('dialog [role=alert]')?.innerText.includes('not responding')`)
		p.wantValue("urls", urls)
	}
	check(t, s.process.Process.Signal(syscall.SIGCONT))
	p.press("Download")
	p.shows(".figures", "2 of 2 transfers")
}

func TestSlowActionWaitsWhileTheServerResponds(t *testing.T) {
	t.Parallel()
	p := visit(t, sharedServer(t), "#/remotes")
	p.shows("h1", "Remotes")
	got := value[string](p, `import('./lib/api.js').then(({ whileResponding }) => {
		let probes = 0;
		const { promise, resolve } = Promise.withResolvers();
		window.setTimeout = new Proxy(setTimeout, { apply: (real, self, [f, ms]) => real(f, ms === 5000 && f.name === 'probe' ? 0 : ms) });
		window.fetch = new Proxy(fetch, { apply: async (real, self, [url, init]) => {
			const response = await real(url, init);
			if (url.pathname.endsWith('livez') && response.ok && ++probes === 10) resolve('done');
			return response;
		} });
		return whileResponding(promise);
	})`)
	if got != "done" {
		t.Errorf("the action has the result %q", got)
	}
}
