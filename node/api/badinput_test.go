package api

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"godwit/internal/speedtest"
	"godwit/transfer/errcode"
)

// with returns a create request with more fields in its transfer.
func with(fields string) string {
	return `{"transfer":{"source":{"url":"https://example.com/CANARY"},"destination":{"url":"file:///srv/f"},` + fields + `}}`
}

// sending returns a create request for an upload with the given upload fields.
func sending(fields string) string {
	return `{"transfer":{"direction":"UPLOAD","source":{"url":"file:///srv/f"},"destination":{"url":"https://example.com/CANARY"},"upload":{` + fields + `}}}`
}

func header(name, value string) string {
	return with(fmt.Sprintf(`"headers":[{"name":%q,"value":%q}]`, name, value))
}

// TestBadInput sends invalid requests. Each row names the code, the field and the status of the
// response. No request may reach the engine, and no response may repeat a value.
func TestBadInput(t *testing.T) {
	speedtest.Slow(t)
	long := strings.Repeat("a", 300)
	many := strings.TrimSuffix(strings.Repeat(`{"name":"X-A","value":"CANARY"},`, 101), ",")
	rows := []struct {
		name, method, body string
		code               errcode.Code
		field              string
	}{
		// Header values and names.
		{"CR LF", "CreateTransfer", header("X", "CANARY\r\nY: z"), errcode.HeaderValue, "transfer.headers"},
		{"NUL", "CreateTransfer", with(`"headers":[{"name":"X","value":"CANARY\u0000"}]`), errcode.HeaderValue, "transfer.headers"},
		{"name with space", "CreateTransfer", header("X Y", "CANARY"), errcode.HeaderName, "transfer.headers"},
		{"name with colon", "CreateTransfer", header("X:Y", "CANARY"), errcode.HeaderName, "transfer.headers"},
		{"empty name", "CreateTransfer", header("", "CANARY"), errcode.HeaderName, "transfer.headers"},
		{"name outside ASCII", "CreateTransfer", header("Ä", "CANARY"), errcode.HeaderName, "transfer.headers"},
		{"long name", "CreateTransfer", header(long, "CANARY"), errcode.HeaderName, "transfer.headers"},
		{"Host", "CreateTransfer", header("host", "CANARY/"), errcode.HeaderValue, "transfer.headers"},
		{"Range", "CreateTransfer", header("Range", "CANARY"), errcode.HeaderResrvd, "transfer.headers"},
		{"Transfer-Encoding", "CreateTransfer", header("Transfer-Encoding", "CANARY"), errcode.HeaderResrvd, "transfer.headers"},
		{"Proxy-Authorization", "CreateTransfer", header("Proxy-Authorization", "CANARY"), errcode.HeaderResrvd, "transfer.headers"},
		{":authority", "CreateTransfer", header(":authority", "CANARY"), errcode.HeaderResrvd, "transfer.headers"},
		{"101 headers", "CreateTransfer", with(`"headers":[` + many + `]`), errcode.HeaderCount, "transfer.headers"},
		{"16 KiB value", "CreateTransfer", header("X", strings.Repeat("c", 16<<10)), errcode.HeaderValue, "transfer.headers"},
		{"two Authorizations", "CreateTransfer", with(`"headers":[{"name":"Authorization","value":"a"},{"name":"authorization","value":"b"}]`), errcode.HeaderCount, "transfer.headers"},

		// Numbers.
		{"size -1", "CreateTransfer", with(`"expectedSize":-2`), errcode.SizeInvalid, "transfer.expectedSize"},
		{"size 2^63", "CreateTransfer", with(`"expectedSize":"9223372036854775808"`), errcode.SizeInvalid, "transfer.expectedSize"},
		{"size 1e309", "CreateTransfer", with(`"expectedSize":1e309`), errcode.SizeInvalid, "transfer.expectedSize"},
		{"size 10GB", "CreateTransfer", with(`"expectedSize":"10GB"`), errcode.SizeInvalid, "transfer.expectedSize"},
		{"size 1.5", "CreateTransfer", with(`"expectedSize":1.5`), errcode.SizeInvalid, "transfer.expectedSize"},
		{"size +1", "CreateTransfer", with(`"expectedSize":"+1"`), errcode.SizeInvalid, "transfer.expectedSize"},
		{"part size 1", "CreateTransfer", with(`"partSize":1`), errcode.PartSize, "transfer.partSize"},
		{"part size 5 MiB-1 for S3", "CreateTransfer", strings.Replace(with(`"partSize":5242879`), "file:///srv/f", "s3://bucket/k", 1), errcode.PartSize, "transfer.partSize"},
		{"part size 5 GiB+1", "CreateTransfer", with(`"partSize":"5368709121"`), errcode.PartSize, "transfer.partSize"},
		{"connections -1", "CreateTransfer", with(`"connections":-1`), errcode.Connections, "transfer.connections"},
		{"connections 10^6", "CreateTransfer", with(`"connections":1000000`), errcode.Connections, "transfer.connections"},
		{"connections 2^40", "CreateTransfer", with(`"connections":1099511627776`), errcode.Connections, "transfer.connections"},
		{"rate -1", "CreateTransfer", with(`"limitRate":-1`), errcode.Rate, "transfer.limitRate"},
		{"rate 1", "CreateTransfer", with(`"limitRate":1`), errcode.Rate, "transfer.limitRate"},
		{"total rate", "CreateTransfer", with(`"totalRate":"08:00"`), errcode.Rate, "transfer.totalRate"},
		{"key without total rate", "CreateTransfer", with(`"totalRateKey":"a"`), errcode.Rate, "transfer.totalRateKey"},
		{"rate NaN", "CreateTransfer", with(`"limitRate":"NaN"`), errcode.Rate, "transfer.limitRate"},
		{"rate in update", "UpdateTransfer", `{"id":"t1","limitRate":"Infinity"}`, errcode.Rate, "limitRate"},
		{"retries -1", "CreateTransfer", with(`"retries":-1`), errcode.Retries, "transfer.retries"},
		{"retries 10^9", "CreateTransfer", with(`"retries":1000000000`), errcode.Retries, "transfer.retries"},
		{"recoverable 200", "CreateTransfer", with(`"recoverableStatuses":[200]`), errcode.Recoverable, "transfer.recoverableStatuses"},
		{"offset -1", "ReadTransfer", `{"id":"t1","offset":-1}`, errcode.SizeInvalid, "offset"},
		{"checksum odd", "CreateTransfer", with(`"checksums":{"sha256":"abc"}`), errcode.Checksum, "transfer.checksums.sha256"},
		{"checksum md5", "CreateTransfer", with(`"checksums":{"sha256":"md5:d41d8cd98f00b204e9800998ecf8427e"}`), errcode.Checksum, "transfer.checksums.sha256"},
		{"digest md5", "CreateTransfer", with(`"digest":"md5"`), errcode.Checksum, "transfer.digest"},
		{"declared crc64", "CreateTransfer", with(`"checksums":{"crc64nvme":"AAAAAAAAAAA="}`), errcode.Field, "transfer.checksums.crc64nvme"},

		{"bulk of nothing", "BulkTransfers", `{"action":"DELETE"}`, errcode.Filter, "filter"},
		{"bulk of both", "BulkTransfers", `{"action":"DELETE","filter":{},"ids":["t1"]}`, errcode.Filter, "filter"},
		{"bulk without action", "BulkTransfers", `{"filter":{}}`, errcode.Enum, "action"},
		{"bulk with a reason", "BulkTransfers", `{"action":"PAUSE","filter":{},"reason":"CANARY"}`, errcode.Field, "reason"},
		{"no method", "Nothing", `{}`, errcode.Path, ""},
		{"order", "ListTransfers", `{"orderBy":"CANARY"}`, errcode.Filter, "orderBy"},
		{"order of nothing", "ListTransfers", `{"orderBy":" desc"}`, errcode.Filter, "orderBy"},
		{"two orders", "ListTransfers", `{"orderBy":"finishTime desc","newestFirst":true}`, errcode.Filter, "newestFirst"},

		// Ids.
		{"id with slash", "CreateTransfer", with(`"id":"a/b"`), errcode.ID, "transfer.id"},
		{"id ..", "CreateTransfer", with(`"id":".."`), errcode.ID, "transfer.id"},
		{"id of 129", "CreateTransfer", with(`"id":"` + strings.Repeat("a", 129) + `"`), errcode.ID, "transfer.id"},
		{"id outside ASCII", "CreateTransfer", with(`"id":"ü"`), errcode.ID, "transfer.id"},
		{"id escaped", "GetTransfer", `{"id":"%2f"}`, errcode.ID, "id"},
		{"id empty", "GetTransfer", `{}`, errcode.ID, "id"},
		{"id empty in command", "CancelTransfer", `{}`, errcode.ID, "id"},
		{"id unknown", "CancelTransfer", `{"id":"T1"}`, errcode.NotFound, ""},

		// Source and destination.
		{"no transfer", "CreateTransfer", `{}`, errcode.JSON, "transfer"},
		{"no source", "CreateTransfer", `{"transfer":{"destination":{"url":"file:///srv/f"}}}`, errcode.URLEmpty, "transfer.source.url"},
		{"no destination", "CreateTransfer", `{"transfer":{"source":{"url":"http://h/"}}}`, errcode.DestInvalid, "transfer.destination.url"},
		{"scheme", "CreateTransfer", strings.Replace(with(`"id":"x"`), "https:", "gopher:", 1), errcode.URLScheme, "transfer.source.url"},
		{"userinfo", "CreateTransfer", strings.Replace(with(`"id":"x"`), "example.com", "u:CANARY@example.com", 1), errcode.URLUserinfo, "transfer.source.url"},
		{"mirror", "CreateTransfer", with(`"mirrors":[{"url":"gopher://CANARY/"}]`), errcode.URLScheme, "transfer.mirrors.url"},
		{"update url", "UpdateTransfer", `{"id":"t1","url":"gopher://127.0.0.1:9/CANARY"}`, errcode.URLScheme, "url"},
		{"escape", "CreateTransfer", strings.Replace(with(`"id":"x"`), "/srv/f", "/srv/../../CANARY", 1), errcode.PathEscape, "transfer.destination.url"},

		// Features that this version does not support.
		{"group", "CreateTransfer", with(`"group":"../g"`), errcode.ID, "transfer.group"},
		{"completion group", "CreateTransfer", with(`"completionGroup":"a.b"`), errcode.ID, "transfer.completionGroup"},
		{"attention", "CreateTransfer", with(`"attentionTtl":"1s"`), errcode.Duration, "transfer.attentionTtl"},
		{"attention in days", "CreateTransfer", with(`"attentionTtl":"1d"`), errcode.Duration, "transfer.attentionTtl"},
		{"attention in JSON", "CreateTransfer", with(`"attentionTtl":{"seconds":60}`), errcode.Duration, "transfer.attentionTtl"},
		{"endless attention", "CreateTransfer", with(`"attentionTtl":"99999999999999s"`), errcode.Duration, "transfer.attentionTtl"},
		{"resolver", "CreateTransfer", with(`"resolver":{"url":"ftp://x/"}`), errcode.URLScheme, "transfer.resolver.url"},
		{"secret", "CreateTransfer", with(`"resolver":{"url":"https://x/","secret":"CANARY"}`), errcode.Secret, "transfer.resolver.secret"},
		{"template", "CreateTransfer", with(`"notifications":[{"channel":"log","success":"{x}"}]`), errcode.Template, "transfer.notifications.success"},
		{"history", "CreateTransfer", with(`"attemptHistory":[{"node":"x"}]`), errcode.Field, "transfer.attemptHistory"},
		{"acknowledged", "CreateTransfer", with(`"acknowledgeTime":"2026-05-04T03:02:01Z"`), errcode.Field, "transfer.acknowledgeTime"},
		{"deadline", "CreateTransfer", with(`"attentionDeadline":"2026-05-04T03:02:01Z"`), errcode.Field, "transfer.attentionDeadline"},
		{"body source", "CreateTransfer", with(`"bodySource":{"url":"file:///x"}`), errcode.Body, "transfer.bodySource.url"},
		{"upload of a download", "CreateTransfer", with(`"upload":{}`), errcode.Field, "transfer.upload"},
		{"ends of a download", "CreateTransfer", with(`"direction":"UPLOAD"`), errcode.URLScheme, "transfer.destination.url"},
		{"chosen protocol", "CreateTransfer", sending(`"chosenProtocol":"CANARY"`), errcode.Field, "transfer.upload.chosenProtocol"},
		{"chosen reason", "CreateTransfer", sending(`"chosenReason":"CANARY"`), errcode.Field, "transfer.upload.chosenReason"},
		{"maybe duplicate", "CreateTransfer", sending(`"maybeDuplicate":true`), errcode.Field, "transfer.upload.maybeDuplicate"},
		{"expiry", "CreateTransfer", sending(`"expireTime":"2026-05-04T03:02:01Z"`), errcode.Field, "transfer.upload.expireTime"},
		{"time of a source", "CreateTransfer", sending(`"sourceTime":"2026-05-04T03:02:01Z"`), errcode.Field, "transfer.upload.sourceTime"},
		{
			"time of a part", "CreateTransfer", sending(`"form":{"parts":[{"name":"a","sourceTime":"2026-05-04T03:02:01Z"}]}`),
			errcode.Field, "transfer.upload.form.parts.sourceTime",
		},
		{"unknown field of an upload", "CreateTransfer", sending(`"x":"CANARY"`), errcode.JSON, "transfer.upload.x"},
		{"unknown field of a part", "CreateTransfer", sending(`"form":{"parts":[{"name":"a","file":"CANARY"}]}`), errcode.JSON, "transfer.upload.form.parts[0].file"},
		{"form is a list", "CreateTransfer", sending(`"form":[]`), errcode.JSON, "transfer.upload.form"},
		{"random access", "CreateTransfer", strings.Replace(sending(""), `"upload"`, `"randomAccess":true,"upload"`, 1), errcode.Field, "transfer.randomAccess"},
		{"output only", "CreateTransfer", with(`"status":"COMPLETED"`), errcode.Field, "transfer.status"},
		{"reserved header set", "UpdateTransfer", `{"id":"t1","headers":[{"name":"Range","value":"CANARY"}]}`, errcode.HeaderResrvd, "headers"},
		{"header appended", "UpdateTransfer", `{"id":"t1","appendHeaders":[{"name":"X","value":"CANARY\n"}]}`, errcode.HeaderValue, "appendHeaders"},
		{"header removed", "UpdateTransfer", `{"id":"t1","removeHeaders":["a b"]}`, errcode.HeaderName, "removeHeaders"},
		{"moved", "UpdateTransfer", `{"id":"t1","group":"../g"}`, errcode.ID, "group"},

		// Lists.
		{"page size -1", "ListTransfers", `{"pageSize":-1}`, errcode.PageSize, "pageSize"},
		{"page size 10^9", "ListTransfers", `{"pageSize":1000000000}`, errcode.PageSize, "pageSize"},
		{"page token", "ListTransfers", `{"pageToken":"CANARY"}`, errcode.PageToken, "pageToken"},
		{"status", "ListTransfers", `{"statuses":["CANARY"]}`, errcode.Enum, "statuses[0]"},
		{"no status", "ListTransfers", `{"statuses":["STATUS_UNSPECIFIED"]}`, errcode.Filter, "statuses"},
		{"sort", "ListTransfers", `{"sort":"CANARY"}`, errcode.JSON, "sort"},

		// JSON.
		{"empty", "ListTransfers", ``, errcode.JSON, ""},
		{"unknown field", "CreateTransfer", with(`"x":"CANARY"`), errcode.JSON, "transfer.x"},
		{"duplicate key", "CreateTransfer", with(`"id":"a","id":"b"`), errcode.JSON, "transfer.id"},
		{"duplicate by other name", "CreateTransfer", with(`"partSize":0,"part_size":0`), errcode.JSON, "transfer.partSize"},
		{"duplicate label", "CreateTransfer", with(`"labels":{"a":"CANARY","a":"b"}`), errcode.JSON, "transfer.labels"},
		{"trailing bytes", "ListTransfers", `{}x`, errcode.JSON, ""},
		{"two objects", "ListTransfers", `{}{}`, errcode.JSON, ""},
		{"nesting", "ListTransfers", strings.Repeat(`[`, 100000), errcode.JSON, ""},
		{"nesting in a field", "CreateTransfer", with(`"id":` + strings.Repeat(`{"a":`, 100000)), errcode.JSON, "transfer.id"},
		{"byte order mark", "ListTransfers", "\xef\xbb\xbf{}", errcode.JSON, ""},
		{"invalid UTF-8", "CreateTransfer", with("\"id\":\"\xff\""), errcode.JSON, "transfer.id"},
		{"lone surrogate", "CreateTransfer", with(`"id":"\ud800"`), errcode.JSON, "transfer.id"},
		{"NaN", "ListTransfers", `{"pageSize":NaN}`, errcode.JSON, "pageSize"},
		{"array", "ListTransfers", `[]`, errcode.JSON, ""},
		{"null", "ListTransfers", `null`, errcode.JSON, ""},
		{"string", "ListTransfers", `"CANARY"`, errcode.JSON, ""},
		{"comment", "ListTransfers", `{/*CANARY*/}`, errcode.JSON, ""},
		{"cut off", "ListTransfers", `{"pageSize":`, errcode.JSON, "pageSize"},
		{"object for string", "CreateTransfer", with(`"id":{}`), errcode.JSON, "transfer.id"},
		{"string for object", "CreateTransfer", `{"transfer":"CANARY"}`, errcode.JSON, "transfer"},
		{"string for bool", "CreateTransfer", `{"start":"CANARY"}`, errcode.JSON, "start"},
		{"number for string", "GetTransfer", `{"id":1}`, errcode.JSON, "id"},
		{"string for list", "WatchTransfers", `{"ids":"CANARY"}`, errcode.JSON, "ids"},
		{"list for map", "CreateTransfer", with(`"labels":[]`), errcode.JSON, "transfer.labels"},
		{"null in list", "CreateTransfer", with(`"mirrors":[null]`), errcode.JSON, "transfer.mirrors[0]"},
		{"number for enum", "CreateTransfer", with(`"priority":3`), errcode.Enum, "transfer.priority"},
		{"unknown enum", "CreateTransfer", with(`"ifExists":"CANARY"`), errcode.Enum, "transfer.ifExists"},
		{"body not Base64", "CreateTransfer", with(`"body":"CANARY!"`), errcode.Body, "transfer.body"},
		{"time", "CreateTransfer", with(`"createTime":"CANARY"`), errcode.JSON, "transfer.createTime"},
		{"label with escape", "CreateTransfer", with(`"labels":{"a":"\u001b[31m"}`), errcode.Label, "transfer.labels"},
		{"2 MiB", "CreateTransfer", with(`"id":"` + strings.Repeat("a", 2<<20) + `"`), errcode.TooLarge, ""},
		{"1,001 transfers", "CreateTransfers", `{"transfers":[` + strings.Repeat("{},", 1000) + `{}]}`, errcode.TooLarge, "transfers"},
		{"number in a map", "CreateTransfer", with(`"labels":{"CANARY":1}`), errcode.JSON, "transfer.labels"},
		{"string for endpoint", "CreateTransfers", `{"transfers":[{},{"body_source":"CANARY"}]}`, errcode.JSON, "transfers[1].bodySource"},
		{"wrong bracket", "ListTransfers", `{"kinds":[}}`, errcode.JSON, "kinds"},
		{"long reason", "CancelTransfer", `{"id":"t1","reason":"` + strings.Repeat("r", 2000) + `"}`, errcode.TooLarge, "reason"},
	}
	a := startAPI(t, nil)
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			contentType := "application/json"
			body := row.body
			want := row.code.Info().HTTP
			if row.method == "WatchTransfers" || row.method == "ReadTransfer" {
				contentType = "application/connect+json"
				body = envelope(row.body)
				want = http.StatusOK
			}
			status, answer := a.post(t, row.method, body, "Content-Type", contentType)
			if strings.Contains(answer, "CANARY") {
				t.Errorf("the answer repeats a value: %s", answer)
			}
			if want == http.StatusOK {
				answer = `{` + strings.TrimSuffix(strings.SplitN(answer, `{"error":{`, 2)[1], "}")
			}
			wantFailure(t, status, answer, want, row.code, row.field)
		})
	}
	if a.engine.creates != 0 {
		t.Errorf("%d bad requests reached the engine", a.engine.creates)
	}
}

// envelope frames a message as a stream does.
func envelope(message string) string {
	n := len(message)
	return string([]byte{0, byte(n >> 24), byte(n >> 16), byte(n >> 8), byte(n)}) + message
}

func TestAcceptedJSON(t *testing.T) {
	a := startAPI(t, nil)
	for name, body := range map[string]string{
		"null is absent":     with(`"expectedSize":null,"id":null`),
		"numbers as strings": with(`"partSize":"8388608","connections":"4"`),
		"proto names":        with(`"part_size":8388608`),
		"white space":        " \n{ \"transfer\" : {\"source\":{\"url\":\"http://h/\"},\"destination\":{\"url\":\"file:///f\"}} } \n",
		"largest body":       with(`"method":"POST","body":"` + strings.Repeat("AAAA", (1<<20)/3) + `"`),
	} {
		if status, answer := a.post(t, "CreateTransfer", body); status != http.StatusOK {
			t.Errorf("%s: CreateTransfer = %d %s, want 200", name, status, answer)
		}
	}
	if status, answer := a.post(t, "ListTransfers", `{}`, "Content-Type", "application/json; charset=UTF-8"); status != http.StatusOK {
		t.Errorf("charset: %d %s", status, answer)
	}
}

func TestMediaTypes(t *testing.T) {
	a := startAPI(t, nil)
	var zipped bytes.Buffer
	w := gzip.NewWriter(&zipped)
	_, _ = w.Write([]byte(`{}`))
	_ = w.Close()
	for name, row := range map[string]struct {
		body   string
		header []string
	}{
		"simple CORS":     {`{}`, []string{"Content-Type", "text/plain"}},
		"none":            {`{}`, []string{"Content-Type", ""}},
		"form":            {`a=b`, []string{"Content-Type", "application/x-www-form-urlencoded"}},
		"charset":         {`{}`, []string{"Content-Type", "application/json; charset=utf-16"}},
		"parameter":       {`{}`, []string{"Content-Type", "application/json; x=y"}},
		"gzip":            {zipped.String(), []string{"Content-Encoding", "gzip"}},
		"gzip in a frame": {"\x01" + envelope(`{}`)[1:], []string{"Content-Type", "application/connect+json"}},
	} {
		t.Run(name, func(t *testing.T) {
			method := "ListTransfers"
			want := http.StatusUnsupportedMediaType
			if name == "gzip in a frame" {
				method = "WatchTransfers"
				want = http.StatusOK
			}
			status, body := a.post(t, method, row.body, row.header...)
			if status != want || !strings.Contains(body, string(errcode.MediaType)) {
				t.Errorf("%s = %d %s, want %d and %s", method, status, body, want, errcode.MediaType)
			}
		})
	}
}

func TestMethodsAndPaths(t *testing.T) {
	a := startAPI(t, nil)
	for _, row := range []struct {
		method, path string
		status       int
	}{
		{"GET", "/godwit.v1.TransferService/ListTransfers?message=%7B%7D&encoding=json", http.StatusMethodNotAllowed},
		{"PUT", "/godwit.v1.TransferService/ListTransfers", http.StatusMethodNotAllowed},
		{"POST", "/godwit.v1.TransferService/Nothing", http.StatusNotFound},
		{"POST", "/godwit.v1.NoService/ListTransfers", http.StatusNotFound},
		{"GET", "/debug/pprof/", http.StatusNotFound},
		{"POST", "/livez", http.StatusNotFound},
		{"GET", "/livez", http.StatusOK},
		{"GET", "/readyz", http.StatusOK},
		{"GET", "/openapi.yaml", http.StatusOK},
	} {
		req, err := http.NewRequestWithContext(t.Context(), row.method, a.URL+row.path, strings.NewReader(""))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Content-Type", "application/json")
		// A method override must have no effect.
		req.Header.Set("X-HTTP-Method-Override", "POST")
		resp, err := a.Client().Do(req)
		if err != nil {
			t.Fatal(err)
		}
		_ = resp.Body.Close()
		if resp.StatusCode != row.status {
			t.Errorf("%s %s: %d, want %d", row.method, row.path, resp.StatusCode, row.status)
		}
	}
}
