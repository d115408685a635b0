// Package surface uses each Go name that other programs may rely on, with its type. A test compiles
// it as a module of its own. Any other name may change, even if it is exported.
//
// All messages and services of api/v1 are promised too. The .proto files of the release pin them.
package surface

// use compiles only if its argument can be assigned to a T.
func use[T any](T) {}
