package azure

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"

	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/account"
)

const publicEndpoint = "https://shop.blob.core.windows.net"

// secretCases have an endpoint unless they are refused.
var secretCases = []struct{ user, secret, endpoint string }{
	{"shop", "", publicEndpoint},
	{"shop", "hidden==", publicEndpoint},
	{"shop", "?sv=1&sig=hidden", publicEndpoint},
	{"shop", `{"appId": "a", "password": "hidden", "tenant": "t"}`, publicEndpoint},
	{"", publicEndpoint + "/box?sv=1&sig=hidden", publicEndpoint},
	{"", "https://shop.dfs.core.windows.net/box?sv=1&sig=hidden", publicEndpoint},
	{"", "BlobEndpoint=" + publicEndpoint + "/;SharedAccessSignature=sv=1&sig=hidden", publicEndpoint},
	{"", "AccountName=shop;AccountKey=hidden==;EndpointSuffix=example.org;", "https://shop.blob.example.org"},
	{"", "UseDevelopmentStorage=true", "http://127.0.0.1:10000/devstoreaccount1"},
	{"", "https://shop-microsoftrouting.blob.example/box?sv=1&sig=hidden", "https://shop-microsoftrouting.blob.example"},
	{"", "https://shop-internetrouting-secondary.dfs.core.example/?sv=1&sig=hidden", "https://shop-internetrouting-secondary.blob.core.example"},
	{"", "BlobEndpoint=https://shop.z01.dfs.storage.example;AccountKey=hidden==", "https://shop.z01.blob.storage.example"},
	{"", "hidden==", ""},
	{"shop", "hidden!", ""},
	{"example.org/", "hidden==", ""},
	{"other", "AccountName=shop;AccountKey=hidden==", ""},
	{"", "AccountName=shop;Key=hidden==", ""},
	{"shop", `{"password": "hidden"}`, ""},
}

func TestComplete(t *testing.T) {
	for _, c := range secretCases {
		got, err := complete(account.Settings{User: c.user, Secret: c.secret})
		if err != nil {
			got.Endpoint = ""
		}
		if got.Endpoint != c.endpoint || strings.Contains(fmt.Sprint(err), "hidden") {
			t.Errorf("%+v: got %v, %v", c, got, err)
		}
	}
}

func TestDataLakeEndpoint(t *testing.T) {
	for _, secret := range []string{"hidden==", "https://shop.dfs.core.example/box?sv=1&sig=hidden"} {
		got, err := complete(account.Settings{Endpoint: "https://shop.dfs.core.example", Secret: secret})
		if err != nil || got.Endpoint != "https://shop.blob.core.example" || got.User != "shop" {
			t.Errorf("got %v, %v", got, err)
		}
	}
}

func FuzzComplete(f *testing.F) {
	for _, c := range secretCases {
		f.Add(c.user, c.secret)
	}
	f.Fuzz(func(t *testing.T, user, text string) {
		first, err := complete(account.Settings{User: user, Secret: text})
		if err != nil {
			return
		}
		if again, err := complete(first); err != nil || again != first {
			t.Errorf("%v becomes %v, %v", first, again, err)
		}
	})
}

func FuzzMetadataKey(f *testing.F) {
	for _, seed := range []string{"a-b", "1.x", "a_x2d_b", "a_x31_", "_x0a_"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, key string) {
		stored := encodeKey(key)
		if strings.Trim(stored, lettersAndDigits+"_") != "" || encodeKey(decodeKey(stored)) != stored {
			t.Errorf("%q is stored as %q, and read as %q", key, stored, decodeKey(stored))
		}
	})
}

func FuzzBlockID(f *testing.F) {
	f.Add("token", uint16(7), int64(1<<40), uint64(99))
	f.Fuzz(func(t *testing.T, text string, number uint16, offset int64, crc uint64) {
		ids := blockIDs{token: text, length: idLength}
		want := backend.Part{Number: int(number), Offset: offset, ETag: sentTag(crc), CRC64: crc}
		if got, ours := ids.parse(&blockblob.Block{Name: new(ids.of(want))}); !ours || got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
		if _, ours := ids.parse(&blockblob.Block{Name: &text}); ours {
			t.Errorf("%q is taken for an own block", text)
		}
	})
}

func TestServicePrincipal(t *testing.T) {
	speedtest.Slow(t)
	fake, s := newScene(t)
	authority := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodGet:
			fmt.Fprintf(w, `{"token_endpoint": "%[1]s/token", "authorization_endpoint": "%[1]s/auth", "issuer": "%[1]s/v2.0"}`, "https://"+r.Host+"/t")
		case r.FormValue("client_secret") == "right":
			fmt.Fprintf(w, `{"access_token": %q, "expires_in": 3600, "token_type": "Bearer"}`, fake.Token())
		case r.FormValue("client_secret") == "cut":
			panic(http.ErrAbortHandler)
		default:
			http.Error(w, `{"error_description": "AADSTS7000215: no"}`, http.StatusUnauthorized)
		}
	}))
	defer authority.Close()
	t.Setenv("AZURE_AUTHORITY_HOST", authority.URL)
	t.Setenv("AZURE_REGIONAL_AUTHORITY_NAME", "")
	must(t, s.put(t, "f", "x", optionsFor("x")))
	for password, want := range map[string]error{"right": nil, "wrong": storage.ErrDenied, "cut": storage.ErrUnavailable} {
		settings := account.Settings{Endpoint: fake.Endpoint, Secret: `{"appId": "a", "tenant": "t", "password": "` + password + `"}`}
		c, err := newClient(account.Login{Settings: settings, Transport: authority.Client().Transport.(*http.Transport)})
		must(t, err)
		o, err := c.object("box/f")
		must(t, err)
		for range 2 {
			expectError(t, o.copyBlock(t.Context(), o, s.stat(t, "f").ETag, blockIDs{length: idLength}, backend.Part{Size: 1}, nil), want)
			fake.RevokeTokens()
		}
	}
}
