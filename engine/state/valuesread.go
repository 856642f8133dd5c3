package state

import "github.com/org/cdkd-action/engine/value"

// A ValueRead is a value that a stack read from another stack or from an SSM parameter.
type ValueRead struct {
	// Source is the stack whose output or export was read. It is zero for an SSM parameter and for
	// a stack that CloudFormation manages.
	Source    StackAddress
	Parameter string // the name of the SSM parameter, or ""
	Value     string // the constant [Masked] if the value is secret or Source is zero
}

// parseValuesRead parses the valuesRead member of a state file, or returns nil if the member is
// stale. Other tools and older releases preserve it without updating it. To detect that, the member
// carries the time of the save that wrote it, which must equal lastModified.
func parseValuesRead(o *value.Object, lastModified int64) []ValueRead {
	if !value.Equal(o.Value("lastModified"), value.Int(lastModified)) {
		return nil
	}
	all, problems := []ValueRead{}, []string(nil)
	reader{o, "valuesRead", &problems}.objects("values", func(e reader) {
		all = append(all, ValueRead{StackAddress{e.text("account"), e.text("region"), e.text("stack")}, e.text("parameter"), e.text("value")})
	})
	if problems != nil {
		return nil
	}
	return all
}

func (r *Record) valuesRead(w writer) {
	values := []any{}
	for _, v := range r.ValuesRead {
		e := writer{&value.Object{}}
		e.text("account", v.Source.Account)
		e.text("region", v.Source.Region)
		e.text("stack", v.Source.Name)
		e.text("parameter", v.Parameter)
		e.text("value", v.Value)
		values = append(values, e.o)
	}
	w.put("valuesRead", value.NewObject("lastModified", value.Int(r.LastModified), "values", values), r.ValuesRead != nil)
}
