namespace Cluster.PgWire;

/// <summary>A PostgreSQL type.</summary>
/// <param name="Oid">The number by which clients know it.</param>
/// <param name="ArrayOid">The number of its array type; 0 for an array.</param>
/// <param name="Name">Its name in <c>pg_type</c>.</param>
/// <param name="SqlName">Its name in SQL.</param>
/// <param name="Length">The length of its binary values, or -1 if that varies.</param>
/// <param name="DuckName">The DuckDB type that holds its values.</param>
internal sealed record PgType(int Oid, int ArrayOid, string Name, string SqlName, int Length, string DuckName)
{
    public static readonly PgType Text = new(25, 1009, "text", "text", -1, "VARCHAR");
    public static readonly PgType Numeric = new(1700, 1231, "numeric", "numeric", -1, "DECIMAL");
    public static readonly PgType Json = new(114, 199, "json", "json", -1, "JSON");
    public static readonly PgType Bool = new(16, 1000, "bool", "boolean", 1, "BOOLEAN");
    public static readonly PgType Int4 = new(23, 1007, "int4", "integer", 4, "INTEGER");
    public static readonly PgType Int8 = new(20, 1016, "int8", "bigint", 8, "BIGINT");
    public static readonly PgType Float8 = new(701, 1022, "float8", "double precision", 8, "DOUBLE");

    /// <summary>If several types map to the same DuckDB type, results use the first.</summary>
    private static readonly PgType[] Scalars =
    [
        Text, Numeric, Json, Bool, Int4, Int8, Float8,
        new(17, 1001, "bytea", "bytea", -1, "BLOB"),
        new(21, 1005, "int2", "smallint", 2, "SMALLINT"),
        new(700, 1021, "float4", "real", 4, "FLOAT"),
        new(1082, 1182, "date", "date", 4, "DATE"),
        new(1083, 1183, "time", "time without time zone", 8, "TIME"),
        new(1114, 1115, "timestamp", "timestamp without time zone", 8, "TIMESTAMP"),
        new(1184, 1185, "timestamptz", "timestamp with time zone", 8, "TIMESTAMP WITH TIME ZONE"),
        new(1186, 1187, "interval", "interval", 16, "INTERVAL"),
        new(2950, 2951, "uuid", "uuid", 16, "UUID"),
        new(19, 1003, "name", "name", 64, "VARCHAR"),
        new(26, 1028, "oid", "oid", 4, "BIGINT"),
        new(1042, 1014, "bpchar", "character", -1, "VARCHAR"),
        new(1043, 1015, "varchar", "character varying", -1, "VARCHAR"),
        new(3802, 3807, "jsonb", "jsonb", -1, "JSON"),
    ];

    public static IReadOnlyList<PgType> All { get; } = [.. Scalars, .. Scalars.Select(type => type.ToArray())];

    /// <summary>The type of an array's elements; null for other types.</summary>
    public PgType? Element { get; private init; }

    /// <summary>Set for a type of a copy's source that DuckDB lacks. Clients get its values as text.</summary>
    public SourceType? Source { get; private init; }

    /// <summary>The type that a client receives for values of this type.</summary>
    public PgType Shown => Source is not null ? Text : Element?.Shown.ToArray() ?? this;

    public static PgType Of(SourceType source) => Text with { Name = "copied", SqlName = source.Name, Source = source };

    public PgType ToArray() => new(ArrayOid, 0, $"_{Name}", $"{SqlName}[]", -1, $"{DuckName}[]") { Element = this };

    /// <summary>Returns the type of a parameter, or null if the client did not specify one.</summary>
    public static PgType? OfParameter(int oid) => oid is 0 or 705
        ? null
        : All.FirstOrDefault(type => type.Oid == oid) ?? throw new PgException(
            SqlState.NotSupported, $"A parameter has the type with OID {oid}, which is not supported. Send it as text, and cast it.");

    public static PgType? Named(string name) => Array.Find(Scalars, type =>
        type.Name == name || type.SqlName == name || type.DuckName.Equals(name, StringComparison.OrdinalIgnoreCase)
        || (name, type.Name) is ("int", "int4"));
}
