// Package enginetest holds the fixtures that the engine's black-box tests share.
//
// Those tests drive the public engine API against a sandbox. Most start from a [Stack]. A test
// package calls [Main] from its TestMain. Helpers that one package uses stay in that package.
package enginetest
