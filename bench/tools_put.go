package main

// putTools send one file to an HTTP server in one request.
func putTools() []tool {
	return []tool{
		{"godwit put", []string{"godwit"}, func(p programs, j job) []string {
			return []string{p["godwit"], "put", "-q", "--no-progress", "--data-dir", j.state, "--protocol", "put", j.url(), j.to.plainURL + fileName}
		}},
		{"curl -T", []string{"curl"}, func(p programs, j job) []string {
			return []string{p["curl"], "-q", "-sSf", "-H", "Expect:", "-T", j.url(), j.to.plainURL + fileName}
		}},
	}
}
