package main

import (
	"context"
	"fmt"
)

// nginxConfig serves one folder, with index pages. The number of requests per connection is
// unlimited, so that reconnecting does not slow a tool down.
const nginxConfig = `daemon off;
user root;
worker_processes 2;
pid %[1]s/nginx.pid;
error_log stderr warn;
events { worker_connections 4096; }
http {
  access_log off;
  sendfile on;
  tcp_nopush on;
  keepalive_requests 1000000;
  default_type application/octet-stream;
  client_body_temp_path %[1]s/body;
  proxy_temp_path %[1]s/proxy;
  fastcgi_temp_path %[1]s/fastcgi;
  uwsgi_temp_path %[1]s/uwsgi;
  scgi_temp_path %[1]s/scgi;
  root %[2]s;
  autoindex on;
  server { listen %[3]s%[4]s; }
}
`

// startNginx serves a folder and returns the address. settings is appended to the address in the "listen" directive.
func startNginx(ctx context.Context, s *stage, folder, settings string) (string, error) {
	return s.serveConfigured(ctx, "nginx", []string{"-p", s.dir, "-c"}, func(addr string) string {
		return fmt.Sprintf(nginxConfig, s.dir, folder, addr, settings)
	})
}

// webSite returns a site for a web server's root URL.
func webSite(folder, url string) *site {
	return &site{folder: folder, url: url, rclone: ":http:", flags: map[string][]string{"rclone": {"--http-url", url}}}
}

// web serves a folder over HTTP.
func web(ctx context.Context, s *stage, folder string) (*site, error) {
	addr, err := startNginx(ctx, s, folder, "")
	return webSite(folder, "http://"+addr+"/"), err
}

// webTLS serves a folder over HTTPS.
func webTLS(ctx context.Context, s *stage, folder string) (*site, error) {
	settings := fmt.Sprintf(" ssl; ssl_certificate %s; ssl_certificate_key %s; ssl_protocols TLSv1.2 TLSv1.3", s.cert.certFile, s.cert.keyFile)
	addr, err := startNginx(ctx, s, folder, settings)
	return webSite(folder, "https://"+addr+"/"), err
}

// webCapped serves a folder at 20 MiB/s on each connection.
func webCapped(ctx context.Context, s *stage, folder string) (*site, error) {
	addr, err := startNginx(ctx, s, folder, "; limit_rate 20m")
	return webSite(folder, "http://"+addr+"/"), err
}

// webDistant serves a folder over HTTP, behind a proxy that adds latency.
func webDistant(ctx context.Context, s *stage, folder string) (*site, error) {
	addr, err := startNginx(ctx, s, folder, "")
	if err != nil {
		return nil, err
	}
	far, err := s.distant(ctx, addr)
	if err != nil {
		return nil, err
	}
	origin := webSite(folder, "http://"+far.addr()+"/")
	origin.relay = far
	return origin, nil
}
