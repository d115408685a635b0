// Package wire converts between the types of package risk and the
// messages of api/v1. Check requests are an exception: package serving decodes them itself, for
// speed.
package wire
