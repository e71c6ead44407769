package webpage

import (
	"strings"
	"testing"
)

func TestNameKind(t *testing.T) {
	for want, names := range map[kind]string{
		kindHTML:   "a.HTML a.html.gz",
		kindText:   "a.txt unpack.tar.sh",
		kindData:   "a.csv genes.gtf night.edf model.pt",
		kindBinary: "a.zip cells.h5ad SRR1.sra numpy.conda a.7z.001 a.tar.gz.001 a.tar.gz.aa a.tar.part-03 a.z01 a.r00",
		kindUnknown: "about a. j.doe Node.js example.com.br 2301.07041 j.cell.2020.01.001 data.123 pone.0230416.r001" +
			" jss.v067.i01",
	} {
		for name := range strings.FieldsSeq(names) {
			if got := nameKind(name); got != want {
				t.Errorf("%s has the kind %d, want %d", name, got, want)
			}
		}
	}
}

func TestExtensionHasOneKind(t *testing.T) {
	seen := map[string]bool{}
	for extension := range strings.FieldsSeq(htmlExtensions + textExtensions + dataExtensions + binaryExtensions) {
		if seen[extension] {
			t.Errorf("%s is listed twice", extension)
		}
		seen[extension] = true
	}
}
