// Package listing interprets the listings that the API returns, in the same way for nodes and clients. It
// finds the [Decision] that restricts a listing, recognizes terminated merchants, and words the instructions
// for an appeal.
package listing
