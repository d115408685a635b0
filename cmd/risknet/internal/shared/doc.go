// Package shared holds the subjects that commands of several nouns read or print, such as listings,
// files of checks and imports. It exists because no noun may import another. Code that only one
// noun needs belongs in that noun's package.
package shared
