using System.Collections;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Shared;
using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Postgres;

/// <summary>A type with the types that it consists of. A domain counts as its base type.</summary>
/// <param name="Name">Its name in SQL, without a length.</param>
/// <param name="Category">Its <c>typcategory</c>.</param>
/// <param name="Element">The type of an array's elements, or null.</param>
/// <param name="Fields">The fields of a composite type, in order.</param>
/// <param name="Labels">The labels of an enum.</param>
internal sealed record PostgresType(string Name, char Category, PostgresType? Element, PostgresField[] Fields, string[] Labels)
{
    /// <summary>The recursive term of a query <c>used (id)</c>. It adds the types that a type consists of.</summary>
    public const string Parts = """
        SELECT part FROM used, unnest((
          SELECT ARRAY[w.typbasetype, w.typelem] || ARRAY(SELECT atttypid FROM pg_attribute WHERE attrelid = w.typrelid AND attnum > 0)
          FROM pg_type w WHERE w.oid = id)) part WHERE part <> 0
        """;

    private const string Attributes = "FROM pg_attribute WHERE attrelid = typrelid AND attnum > 0 AND NOT attisdropped ORDER BY attnum";

    private const string Find = $"""
        WITH RECURSIVE used (id) AS (SELECT reltype FROM pg_class WHERE oid = $1::regclass UNION {Parts})
        SELECT oid, format_type(oid, -1), typcategory, typbasetype, typelem, ARRAY(SELECT attname::text {Attributes}),
          ARRAY(SELECT atttypid {Attributes}), ARRAY(SELECT enumlabel::text FROM pg_enum WHERE enumtypid = t.oid)
        FROM pg_type t WHERE oid = ANY (ARRAY(TABLE used)) ORDER BY typrelid <> $1::regclass
        """;

    public bool IsJson => Name is "json" or "jsonb";

    /// <summary>Returns the type of a table's rows.</summary>
    public static async Task<PostgresType> FindAsync(NpgsqlConnection connection, PostgresTable table, CancellationToken cancellationToken)
    {
        var rows = await connection.QueryAsync(Find, [table.Quoted], cancellationToken);
        var types = rows.ToDictionary(row => (uint)row[0]!);
        return Of(rows[0]);

        PostgresType Of(object?[] row) => types.TryGetValue((uint)row[3]!, out var underlying) ? Of(underlying) : new(
            $"{row[1]}", (char)row[2]!, row[2] is 'A' ? Of(types[(uint)row[4]!]) : null,
            [.. ((string[])row[5]!).Zip((uint[])row[6]!, (name, id) => new PostgresField(name, Of(types[id])))], (string[])row[7]!);
    }

    /// <summary>Returns the element type of an array, a list or a set, or null.</summary>
    public static Type? ElementOf(Type type) => type.IsSZArray ? type.GetElementType()
        : type.IsAssignableTo(typeof(IEnumerable)) && type.GenericTypeArguments is [var element] ? element
        : null;

    /// <summary>Finds the one enum label or member that equals a name but for case, spaces, underscores and inner hyphens.</summary>
    public static string? FindLabel(string name, string[] labels) =>
        ColumnNames.Find(name, labels, out var rival) is >= 0 and var index && rival < 0
        && name.Trim('-') == name && labels[index].Trim('-') == labels[index]
        && ColumnNames.Match(name, labels[index]) >= NameMatch.Words ? labels[index] : null;

    /// <inheritdoc cref="Field(string)"/>
    public PostgresField Field(BoundMember member) => Field(member.NameIn(Fields.Select(field => field.Name)));

    /// <summary>Returns the field that matches a property.</summary>
    /// <exception cref="ClusterException">There is none, or more than one.</exception>
    public PostgresField Field(string property)
    {
        var names = Array.ConvertAll(Fields, field => field.Name);
        return ColumnNames.Find(property, names, out var rival) is >= 0 and var index && rival < 0
            ? Fields[index]
            : throw new ClusterException(
                $"The type {Name} has no field {property}. Name the property as one of {string.Join(", ", names)}.");
    }
}

/// <summary>A field of a composite type.</summary>
internal sealed record PostgresField(string Name, PostgresType Type)
{
    public string Quoted => DoubleQuotes.Around(Name);
}
