package webpage

import (
	"strings"
	"testing"

	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestNameKind(t *testing.T) {
	for want, names := range map[kind]string{
		kindHTML:   "a.HTML a.html.gz",
		kindText:   "a.txt unpack.tar.sh",
		kindData:   "a.csv genes.gtf night.edf model.pt plot.ipynb scene.gltf part.stl",
		kindBinary: "a.zip reads.bw scene.glb cells.h5ad SRR1.sra numpy.conda a.7z.001 a.tar.gz.001 a.tar.gz.aa a.tar.part-03 a.z01 a.r00",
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
	for extension := range strings.FieldsSeq(htmlExtensions + pageExtensions + textExtensions + dataExtensions + binaryExtensions) {
		if seen[extension] {
			t.Errorf("%s is listed twice", extension)
		}
		seen[extension] = true
	}
}

func TestNotebookMaySpeakOfErrors(t *testing.T) {
	head := []byte(`{"cells": [{"outputs": [{"output_type": "error"}]}]}`)
	for name, want := range map[string]Result{"a.ipynb": Accept, "a.gltf": Accept, "a.stl": Refuse} {
		spec := &request.Spec{Source: place.EndAt("https://h/" + name), Destination: place.EndAt("file:///" + name)}
		if got, _ := Judge(spec, Content{Type: "application/json", Head: head, Size: int64(len(head))}, &Previous{}); got != want {
			t.Errorf("%s has the verdict %d, want %d", name, got, want)
		}
	}
}
