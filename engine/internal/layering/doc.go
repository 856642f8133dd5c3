// Package layering tests four rules of the engine's architecture: packages import only lower
// folders and layers, only package step changes resources, only package checkpoint writes a
// stack's objects in the state bucket, and planning asks it for no write. The tests list the
// exceptions. Another test keeps each line of the repository's code to one thought.
package layering
