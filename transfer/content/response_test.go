package content

import (
	"testing"

	"godwit/transfer/place"
)

func TestAnswerName(t *testing.T) {
	for disposition, want := range map[string]string{
		`attachment; filename="big file.iso"`:                            "big file.iso",
		`attachment; filename=big file.iso`:                              "big file.iso",
		`attachment; filename=big.iso`:                                   "big.iso",
		`attachment;filename="x.iso"; filename*=UTF-8''b%C3%BCcher.iso`:  "bücher.iso",
		`attachment; filename*=iso-8859-1'en'%A3%20rates.txt`:            "£ rates.txt",
		`attachment; filename="=?UTF-8?B?YsO8Y2hlci5pc28=?="`:            "bücher.iso",
		"attachment; filename=\"b\xfccher.iso\"":                         "bücher.iso",
		`attachment; filename="../../etc/passwd"`:                        "passwd",
		`attachment; filename="C:\\temp\\x.iso"`:                         "x.iso",
		`attachment; filename=".bashrc"`:                                 "bashrc",
		`inline`:                                                         "",
		``:                                                               "",
		`attachment; filename=""`:                                        "",
		`attachment; filename*=UTF-8''%zz; filename="fallback.iso"`:      "fallback.iso",
		`attachment; filename="a;b.iso"`:                                 "a;b.iso",
		`attachment; filename="x.iso"; size=12; creation-date=yesterday`: "x.iso",
	} {
		r := Response{ActualURL: "http://h/download.php", Headers: []place.Header{{Name: "Content-Disposition", Value: disposition}}}
		if got := AnswerName(r, "http://h/download.php?id=1"); got != want {
			t.Errorf("%q: %q, want %q", disposition, got, want)
		}
	}
	if got := AnswerName(Response{ActualURL: "http://cdn/pub/big.iso"}, "http://h/download.php?id=1"); got != "big.iso" {
		t.Errorf("behind a redirect: %q", got)
	}
}
