package awssdk

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/glue"
	gluedocument "github.com/aws/aws-sdk-go-v2/service/glue/document"
	"github.com/aws/aws-sdk-go-v2/service/glue/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

func glueClient(s *provider.Session) *glue.Client { return provider.Client(s, glue.NewFromConfig) }

func glueOnce(s *provider.Session) *glue.Client { return provider.OnceClient(s, glue.NewFromConfig) }

func glueResources() []provider.Resource { return []provider.Resource{glueDatabase(), glueTable()} }

var glueGone = []string{"EntityNotFoundException"}

// glueCatalog returns the CatalogId to send with every Glue call, or nil if the template has none.
func glueCatalog(r *provider.Request) *string { return optional(text(r.Properties, "CatalogId")) }

var (
	createGlueDatabaseInput = provider.Bind[glue.CreateDatabaseInput](provider.Finish(func(r *provider.Request, in *glue.CreateDatabaseInput) error {
		if name := text(r.Properties, "DatabaseName"); name != "" && in.DatabaseInput != nil {
			in.DatabaseInput.Name = &name
		}
		return nil
	}, "DatabaseName"))
	updateGlueDatabaseInput = provider.Bind[glue.UpdateDatabaseInput](provider.ID("Name"), provider.Finish(func(r *provider.Request, in *glue.UpdateDatabaseInput) error {
		if in.DatabaseInput != nil {
			in.DatabaseInput.Name = &r.PhysicalID
		}
		return nil
	}))
)

// A database is identified by its name, given in DatabaseInput or at the top level. Updates
// preserve parameters that were added outside the stack.
func glueDatabase() provider.Resource {
	get := func(ctx context.Context, r *provider.Request) (*glue.GetDatabaseOutput, error) {
		return glueClient(r.Session).GetDatabase(ctx, &glue.GetDatabaseInput{Name: &r.PhysicalID, CatalogId: glueCatalog(r)})
	}
	return provider.Resource{
		Type:    "AWS::Glue::Database",
		Inputs:  []provider.Input{createGlueDatabaseInput},
		Updates: []provider.Input{updateGlueDatabaseInput},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			in, err := createGlueDatabaseInput.Input(r)
			if err != nil {
				return provider.Created{}, err
			}
			if in.DatabaseInput != nil && in.DatabaseInput.Name == nil {
				in.DatabaseInput.Name = aws.String(generatedGlueName(r))
			}
			if _, err := glueOnce(r.Session).CreateDatabase(ctx, in); err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: *in.DatabaseInput.Name}, nil
		},
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			in, err := updateGlueDatabaseInput.Input(r)
			if err != nil || in.DatabaseInput == nil {
				return provider.Updated{}, err
			}
			now, err := get(ctx, r)
			if err != nil {
				return provider.Updated{}, err
			}
			if now.Database != nil {
				in.DatabaseInput.Parameters = mergeGlueParameters(now.Database.Parameters, in.DatabaseInput.Parameters, r.Previous.Object("DatabaseInput").Object("Parameters"))
			}
			_, err = glueClient(r.Session).UpdateDatabase(ctx, in)
			return provider.Updated{}, err
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := glueClient(r.Session).DeleteDatabase(ctx, &glue.DeleteDatabaseInput{Name: &r.PhysicalID, CatalogId: glueCatalog(r)})
			return err
		},
		Candidates: glueDatabases,
		KnownBy:    []string{"CatalogId", "DatabaseName", "DatabaseInput.Name"},
		Gone:       glueGone,
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			out, err := get(ctx, r)
			if err != nil {
				return nil, err
			}
			shape, _ := schema.Lookup(r.Type)
			props := provider.Unbind(struct{ DatabaseInput any }{}, shape)
			props.Set("DatabaseInput", provider.Unbind(out.Database, &schema.Type{Properties: shape.Properties["DatabaseInput"].Properties}))
			return props, nil
		},
	}
}

// mergeGlueParameters merges the desired parameters into the live ones, dropping those that the
// template no longer declares.
func mergeGlueParameters(there, wanted map[string]string, before *value.Object) map[string]string {
	merged := map[string]string{}
	for k, v := range there {
		if !before.Has(k) {
			merged[k] = v
		}
	}
	for k, v := range wanted {
		merged[k] = v
	}
	return merged
}

// generatedGlueName generates a name of lowercase letters, digits and underscores, as Glue
// requires.
func generatedGlueName(r *provider.Request) string {
	return strings.ToLower(strings.ReplaceAll(generateName(r, 255), "-", "_"))
}

// icebergTable holds the binding options for Iceberg tables. The API represents a column type as a
// document.
var icebergTable = provider.Options(
	provider.Rename{"OpenTableFormatInput.IcebergInput.IcebergTableInput": "CreateIcebergTableInput"},
	provider.Custom("OpenTableFormatInput.IcebergInput.IcebergTableInput.Schema.Fields.Type", func(v any) (gluedocument.Interface, error) {
		kind, _ := value.Text(v)
		return gluedocument.NewLazyDocument(kind), nil
	}))

var (
	createGlueTableInput = provider.Bind[glue.CreateTableInput](icebergTable, provider.Finish(func(r *provider.Request, in *glue.CreateTableInput) error {
		if name := text(r.Properties, "Name"); name != "" && in.TableInput != nil && in.TableInput.Name == nil {
			in.TableInput.Name = &name
		}
		return nil
	}))
	updateGlueTableInput = provider.Bind[glue.UpdateTableInput](provider.Finish(func(r *provider.Request, in *glue.UpdateTableInput) error {
		if in.TableInput != nil {
			in.TableInput.Name = childID(r)
			// Glue requires ViewUpdateAction for a multi-dialect view, and rejects it for other
			// tables.
			if in.TableInput.ViewDefinition != nil {
				in.ViewUpdateAction, in.Force = types.ViewUpdateActionReplace, true
			}
		}
		return nil
	}), provider.Only("CatalogId", "DatabaseName", "TableInput"))
)

// A table is identified by its database and its name.
func glueTable() provider.Resource {
	get := func(ctx context.Context, r *provider.Request) (*glue.GetTableOutput, error) {
		return glueClient(r.Session).GetTable(ctx, &glue.GetTableInput{Name: childID(r), CatalogId: glueCatalog(r), DatabaseName: aws.String(text(r.Properties, "DatabaseName"))})
	}
	return provider.Resource{
		Type:    "AWS::Glue::Table",
		Inputs:  []provider.Input{createGlueTableInput},
		Updates: []provider.Input{updateGlueTableInput},
		SDKOnly: "Cloud Control does not manage it",
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			in, err := createGlueTableInput.Input(r)
			if err != nil {
				return provider.Created{}, err
			}
			name := text(r.Properties, "Name")
			if in.TableInput != nil {
				if in.TableInput.Name == nil {
					in.TableInput.Name = aws.String(generatedGlueName(r))
				}
				name = *in.TableInput.Name
			}
			if _, err := glueOnce(r.Session).CreateTable(ctx, in); err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: text(r.Properties, "DatabaseName") + "|" + name}, nil
		},
		Adopt: adoptComposite(func(r *provider.Request) string { return text(r.Properties, "DatabaseName") + "|" + r.PhysicalID }),
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			in, err := updateGlueTableInput.Input(r)
			if err != nil || in.TableInput == nil {
				return provider.Updated{}, err
			}
			now, err := get(ctx, r)
			if err != nil {
				return provider.Updated{}, err
			}
			if now.Table != nil {
				in.VersionId = now.Table.VersionId
				in.TableInput.Parameters = mergeGlueParameters(now.Table.Parameters, in.TableInput.Parameters, r.Previous.Object("TableInput").Object("Parameters"))
			}
			_, err = glueClient(r.Session).UpdateTable(ctx, in)
			return provider.Updated{}, err
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := glueClient(r.Session).DeleteTable(ctx, &glue.DeleteTableInput{Name: childID(r), CatalogId: glueCatalog(r), DatabaseName: aws.String(text(r.Properties, "DatabaseName"))})
			return err
		},
		Candidates: glueTables,
		KnownBy:    []string{"CatalogId", "DatabaseName", "Name", "TableInput.Name"},
		Gone:       glueGone,
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			out, err := get(ctx, r)
			if err != nil {
				return nil, err
			}
			shape, _ := schema.Lookup(r.Type)
			return value.NewObject("DatabaseName", aws.ToString(out.Table.DatabaseName),
				"TableInput", provider.Unbind(out.Table, &schema.Type{Properties: shape.Properties["TableInput"].Properties})), nil
		},
	}
}
