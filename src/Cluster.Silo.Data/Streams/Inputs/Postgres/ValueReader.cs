using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using Cluster.Data.Pipelines;
using Cluster.Silo.Files.Records;
using Cluster.Sql;

namespace Cluster.Silo.Streams.Inputs.Postgres;

/// <summary>
/// Reads a PostgreSQL value as a .NET type. The server splits arrays and composite values into anonymous records, so the driver needs to
/// know no user-defined type, and an element follows the same rules as a column.
/// </summary>
/// <param name="Selected">The expression that a query selects.</param>
/// <param name="Target">The .NET type.</param>
/// <param name="Convert">Converts what the driver gives for the expression, except for NULL.</param>
/// <param name="IsBasic">Whether 0.3.0 accepted the same values, so that a row that it skipped would still not fit.</param>
internal sealed record ValueReader(string Selected, Type Target, Func<object, object?> Convert, bool IsBasic = false)
{
    /// <summary>The fields of the JSON inside the value, and which of them are required. They decide whether a row fits.</summary>
    public string[] JsonFields { get; private init; } = [];

    /// <exception cref="ClusterException">A composite type has no field for a property.</exception>
    public static ValueReader Of(string value, PostgresType type, Type target, int depth = 0)
    {
        var wanted = Nullable.GetUnderlyingType(target) ?? target;
        if (wanted == typeof(string))
        {
            // A cast to text would trim a char(n), add a netmask to an address, and keep an XML declaration that the log omits.
            var text = type.Name switch
            {
                "bpchar" or "xml" => $"{value}::{type.Name}",
                "inet" => $"abbrev({value})",
                _ => $"{value}::text",
            };
            return new(text, target, read => read, type.Category is 'S' or 'E' || type.IsJson || type.Name is "numeric" or "xml");
        }

        if (type.IsJson)
        {
            var json = new JsonRecord(target, JsonOrigin.Input);
            return new($"{value}::text", target, read => json.Parse(Encoding.UTF8.GetBytes((string)read)))
            {
                JsonFields = [.. FieldsOf(json.TypeInfo, [])],
            };
        }

        return type switch
        {
            { Element: { } element } when PostgresType.ElementOf(wanted) is { } item =>
                OfArray(value, Of($"a{depth}.item", element, item, depth + 1), target, $"a{depth}"),
            { Category: 'C' } when !CellValue.IsPlain(wanted) => OfComposite(value, type, RecordBinder.Of(wanted), target, depth),
            { Category: 'S' or 'E' } when wanted.IsEnum => new($"{value}::text", target, read => Member((string)read, wanted)),

            // A numeric may have more digits than a decimal.
            { Name: "numeric" } => new($"{value}::text", target, read => Fit(Number((string)read, wanted), type, wanted), IsBasic: true),

            // COALESCE strips a domain. A cast would also round the values of a column that has been widened since.
            _ => new(depth == 0 ? value : $"coalesce({value}, NULL)", target, read => Fit(read, type, wanted), IsBasic: true),
        };
    }

    public object? Read(object? value) => value is not (null or DBNull) ? Convert(value)
        : !Target.IsValueType || Nullable.GetUnderlyingType(Target) is not null ? null
        : throw new InvalidCastException($"the value is NULL, which {Target.Name} cannot be. Use {Target.Name}?.");

    private static ValueReader OfArray(string value, ValueReader element, Type target, string alias) => new(
        Row(value, $"array_ndims({value}), ARRAY(SELECT ROW({element.Selected}) FROM (SELECT unnest({value}) AS item) {alias})"),
        target,
        read => ((object[])read)[0] is int dimensions and > 1
            ? throw new InvalidCastException($"the array has {dimensions} dimensions. Read it as a string.")
            : CellValue.As(((object[][])((object[])read)[1]).Select(row => element.Read(row[0])).ToList(), target))
    {
        JsonFields = element.JsonFields,
    };

    private static ValueReader OfComposite(string value, PostgresType type, RecordBinder binder, Type target, int depth)
    {
        var fields = (
            from member in binder.Members
            let field = type.Field(member)
            select Of($"({value}).{field.Quoted}", field.Type, member.Type, depth + 1)).ToArray();
        var make = binder.Compile<object>();
        return new(
            Row(value, string.Join(", ", fields.Select(field => field.Selected))), target,
            read => make([.. fields.Zip((object[])read, (field, part) => field.Read(part))]))
        {
            JsonFields = [.. fields.SelectMany(field => field.JsonFields)],
        };
    }

    private static IEnumerable<string> FieldsOf(JsonTypeInfo type, HashSet<Type> seen) => !seen.Add(type.Type) ? []
        : (Nullable.GetUnderlyingType(type.Type) ?? type.ElementType) is { } inner ? FieldsOf(type.Options.GetTypeInfo(inner), seen)
        : type.Properties.Where(property => property.Set is not null || property.AssociatedParameter is not null)
            .OrderBy(property => property.Name, StringComparer.Ordinal)
            .SelectMany(property =>
                FieldsOf(type.Options.GetTypeInfo(property.PropertyType), seen).Prepend(property.Name + (property.IsRequired ? "" : "?")));

    /// <summary>IS NULL would also be true of a composite value whose fields are all NULL.</summary>
    private static string Row(string value, string fields) => $"CASE WHEN num_nulls({value}) = 0 THEN ROW({fields}) END";

    private static object Member(string label, Type type) => EnumNames.Of(type).Parse(label)
        ?? throw new InvalidCastException($"{type.Name} has no member for '{label}'. Add one, or read it as a string.");

    private static object Number(string text, Type type) =>
        type == typeof(BigInteger) ? BigInteger.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture)
        : type != typeof(double) && type != typeof(float) ? SmallNumbers.Kept(decimal.Parse(text, CultureInfo.InvariantCulture), text)
        : SmallNumbers.Kept(double.Parse(text, CultureInfo.InvariantCulture), text);

    private static object? Fit(object value, PostgresType type, Type target)
    {
        try
        {
            return CellValue.As(value, target);
        }
        catch (InvalidCastException e)
        {
            // Its own message suggests changing the query, and a source has none.
            throw new InvalidCastException(
                $"this {type.Name} value does not fit {target.Name}. Change the property's type; a string takes any value.", e);
        }
    }
}
