// Package tier lets a test do less work in a plain "go test" than with the build tag guides, which
// the slow steps of .ci/run pass.
package tier

// Count returns full if the tests were built with the tag guides, and quick otherwise.
func Count(quick, full int) int {
	if hasGuidesTag {
		return full
	}
	return quick
}
