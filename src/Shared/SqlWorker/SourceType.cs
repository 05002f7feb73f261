using Cluster.Shared;

namespace Cluster.Sql.Protocol;

/// <summary>The PostgreSQL type of a column whose values are held as PostgreSQL's text, which sorts and compares in another way.</summary>
/// <param name="Text">Its name, and for an enum its labels in order, as in <c>size[] ENUM('small', 'large')</c>. Tables store it.</param>
internal sealed record SourceType(string Text)
{
    /// <summary>Ends a DESCRIBE that asks for these types. The type of such a column is then <see cref="Described"/>.</summary>
    public const string Request = "\n/*cluster source types*/";

    /// <summary>Stands for <c>char(n)</c>, which is held without its padding. It is plain text, except where the padding counts.</summary>
    public const string Padded = "character";

    private const string Prefix = "the text of ";

    /// <summary>The types whose equal values have the same text.</summary>
    private static readonly string[] Canonical =
    [
        "boolean", "smallint", "integer", "bigint", "oid", "text", "character varying", "name", "\"char\"", "uuid", "bytea", "money",
        "date", "time without time zone", "time with time zone", "timestamp without time zone", "timestamp with time zone", "inet", "cidr",
        "macaddr", "macaddr8", "\"bit\"", "bit varying", "pg_lsn", "int4range", "int8range", "daterange", "tsrange", "tstzrange",
    ];

    public string Name { get; } = SqlToken.Read(Text).FirstOrDefault(token => token.Text == "ENUM") is { Start: > 0 } labels
        ? Text[..(labels.Start - 1)]
        : Text;

    public string Described => Prefix + Text;

    /// <summary>The type of an array's elements; null for other types.</summary>
    public SourceType? Element => Name.EndsWith("[]", StringComparison.Ordinal) ? new(Text.Remove(Name.Length - 2, 2)) : null;

    public bool IsEnum => Name != Text && Element is null;

    public bool IsPadded => Text == Padded;

    public bool IsJson => Name is "json" or "jsonb";

    public bool IsCaseless => Name.Split('.')[^1] == "citext";

    /// <summary>Whether the text can stand for the value as a key of groups and joins.</summary>
    public bool HasOneSpelling => Element?.HasOneSpelling ?? (IsEnum || Canonical.Contains(Name));

    public IEnumerable<string> Labels => SqlToken.Read(Text).Where(token => token.Kind == SqlTokenKind.Literal).Select(one => one.Value);

    /// <summary>Tells the query worker that a computed column has this type. Replacing an empty text changes no value.</summary>
    public string Mark(string sql, string column) => $"replace({sql}, '', {SqlText.Quoted($"{column.Replace('\n', ' ')}\n{Described}")})";

    /// <summary>Whether DuckDB reads the text rightly. It would take the digits of a bytea for bytes, for example.</summary>
    public bool CanBeCastTo(string type) => type == "VARCHAR" || this is { IsJson: true } or { IsEnum: true } or { IsPadded: true }
        || (Name, type) is ("interval", "INTERVAL");

    /// <summary>Returns why a table's column cannot take these values, or null. As in PostgreSQL, a column of text takes any.</summary>
    public string? Misfit(string column, string type, string? sourceType)
    {
        var other = sourceType is null or Padded ? null : new SourceType(sourceType).Name;
        var fits = other is null ? CanBeCastTo(type) : other == Name;
        return fits ? null : $"The column {column} is {other ?? type}, but its value has the type {Name} in PostgreSQL. "
            + "To store that value's text, add ::VARCHAR.";
    }

    /// <summary>Reads a type of a description; null if it is one of DuckDB's.</summary>
    public static SourceType? Parse(string type) => type.StartsWith(Prefix, StringComparison.Ordinal) ? new(type[Prefix.Length..]) : null;
}
