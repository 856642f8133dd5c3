package cloudcontrol

import "fmt"

// A Resource is a stored resource, for inspection by tests.
type Resource struct {
	Region     string
	TypeName   string
	Identifier string
	Model      map[string]any // all properties, including read-only and write-only ones
}

// Resources returns all resources, after completing the operations whose delay has elapsed.
func (s *Server) Resources() []Resource {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.completeDueOperations()
	var all []Resource
	for at, r := range s.resources {
		all = append(all, Resource{at.region, at.typeName, at.id, clone(r.model).(map[string]any)})
	}
	return all
}

// Resource returns one resource's model, or nil.
func (s *Server) Resource(region, typeName, id string) map[string]any {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.completeDueOperations()
	if r := s.resources[resourceKey{region, typeName, id}]; r != nil {
		return clone(r.model).(map[string]any)
	}
	return nil
}

// Put creates or replaces a resource directly, to simulate an outside change. Missing attributes
// are generated.
func (s *Server) Put(region, typeName string, model map[string]any) (id string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t, ok := s.types(typeName)
	if !ok {
		return "", fmt.Errorf("no schema of %s", typeName)
	}
	model = clone(model).(map[string]any)
	s.fill(region, t, model)
	if id, err = identifier(t, model); err != nil {
		return "", err
	}
	s.resources[resourceKey{region, typeName, id}] = &resource{model: model}
	return id, nil
}

// Remove removes a resource without a request, as if it had been deleted by
// other means.
func (s *Server) Remove(region, typeName, id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.completeDueOperations()
	delete(s.resources, resourceKey{region, typeName, id})
}

// NewProperty is the property that [Server.ExtendModels] adds. No schema has it.
const NewProperty = "FutureSetting"

// ExtendModels makes every later read of AWS's own types return NewProperty.
func (s *Server) ExtendModels() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.extended = true
}
