using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;
using Cluster.Formats;
using Cluster.Silo.Tables;
using Cluster.Sql.Protocol;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Sql.Sources;

internal enum FieldKind
{
    Text,
    Boolean,

    /// <summary>An integer or a decimal.</summary>
    Exact,
    Floating,
    Date,
    Timestamp,
    Time,
    Uuid,
    Json,
    List,
    Map,
    Struct,
}

/// <summary>A column of a followed source, or a part of one, and the values that it holds without loss.</summary>
internal sealed partial class FieldType
{
    /// <summary>A double holds every number with this many digits.</summary>
    private const int DoubleDigits = 15;
    private const int FloatDigits = 6;
    private const int MaxNumberLength = 400;
    private const int MaxShownLength = 60;

    private static readonly string[] Integers = ["TINYINT", "SMALLINT", "INTEGER", "BIGINT", "HUGEINT"];
    private static readonly string[] Times = ["H:mm:ss.FFFFFFF", "H:mm"];
    private readonly BigInteger _least;
    private readonly BigInteger _greatest;

    private FieldType(SqlType type, string path, Func<string, bool> isWhole)
    {
        (Name, Utf8Name, Path, Text) = (type.Name, Encoding.UTF8.GetBytes(type.Name), path, type.Text);
        Key = [(byte)'"', .. JsonEncodedText.Encode(Name, JavaScriptEncoder.UnsafeRelaxedJsonEscaping).EncodedUtf8Bytes, (byte)'"'];
        var isStruct = type.Kind == SqlType.Nesting.Struct;
        IsWhole = isWhole(path);
        Children = [.. type.Children.Select(
            child => new FieldType(child, isStruct ? $"{path}.{child.Name}".TrimStart('.') : path, IsWhole ? _ => true : isWhole))];
        if (Array.IndexOf(Integers, Text.TrimStart('U')) is >= 0 and var size)
        {
            var count = BigInteger.One << (8 << size);
            _least = Text[0] == 'U' ? 0 : -count / 2;
            _greatest = _least + count - 1;
            (Kind, SafeDigits) = (FieldKind.Exact, (int)BigInteger.Log10(BigInteger.Min(_greatest, long.MaxValue)));
        }
        else if (TableTypes.AsDecimal(Text.ToLowerInvariant()) is var (precision, scale))
        {
            _greatest = BigInteger.Pow(10, precision) - 1;
            _least = -_greatest;
            (Kind, Scale, SafeDigits) = (FieldKind.Exact, scale, Math.Min(precision, DoubleDigits) - scale);
        }
        else
        {
            (Kind, SafeDigits) = (KindOf(type, path), Text == "FLOAT" ? FloatDigits : DoubleDigits);
        }
    }

    public string Name { get; }

    public byte[] Utf8Name { get; }

    /// <summary>The name as a JSON string.</summary>
    public byte[] Key { get; }

    /// <summary>The name for messages, such as <c>user.id</c>.</summary>
    public string Path { get; }

    public string Text { get; }

    public FieldKind Kind { get; }

    public FieldType[] Children { get; }

    public bool IsNested => Children.Length > 0 || Kind == FieldKind.Json;

    /// <summary>Whether the query uses all fields, so that an unknown one must not be dropped.</summary>
    public bool IsWhole { get; }

    public int Scale { get; }

    /// <summary>DuckDB reads a JSON number correctly if it has at most this many digits before the point.</summary>
    public int SafeDigits { get; }

    public bool IsSigned => Text[0] != 'U';

    /// <summary>The struct of a source's columns.</summary>
    /// <exception cref="TableException">A type is not supported.</exception>
    public static FieldType Of(IEnumerable<SqlField> columns, params string[] whole) => new(
        new SqlType($"STRUCT({string.Join(", ", columns.Select(column => $"{SqlText.Identifier(column.Name)} {column.Type}"))})"),
        "",
        path => Array.Exists(whole, name => $".{path}".EndsWith($".{name}", StringComparison.OrdinalIgnoreCase)));

    public static bool IsNumber(string text) => Number().IsMatch(text);

    /// <summary>The text that DuckDB casts to the same value, or null if the type cannot hold it.</summary>
    public string? Convert(string text) => Kind switch
    {
        FieldKind.Text => text,
        FieldKind.Boolean => bool.TryParse(text, out var truth) ? (truth ? "true" : "false") : null,
        FieldKind.Exact => Unscaled(text, Scale) is { } number && IsInRange(number) ? WithPoint(number) : null,
        FieldKind.Floating => MissingValues.IsNotFinite(text) || IsFloating(text) ? text : null,
        FieldKind.Date => DateText.Parse(text, null)?.ToDateTime() is { TimeOfDay.Ticks: 0 } day ? Format(day, "yyyy-MM-dd") : null,
        FieldKind.Timestamp => Format(DateText.Parse(text, null)?.ToDateTime(), "yyyy-MM-dd HH:mm:ss.ffffff"),
        FieldKind.Time => TimeOnly.TryParseExact(text, Times, CultureInfo.InvariantCulture, DateTimeStyles.None, out var time)
            ? Format(time, "HH:mm:ss.ffffff")
            : null,
        FieldKind.Uuid => Guid.TryParse(text, out var id) ? $"{id}" : null,
        _ => null,
    };

    private bool IsInRange(BigInteger number) => number >= _least && number <= _greatest;

    public string Misfit(string value) =>
        $"The column {Path} is {Text}, and cannot hold {(value.Length > MaxShownLength ? "the value" : value)}. "
        + "To read such values, create the stream with other types in columns = {...}.";

    public string Unknown(string field) =>
        $"The query uses all {(Path.Length == 0 ? "columns" : $"fields of {Path}")}, but '{field}' is not among the inferred ones. "
        + "Create the stream with columns = {...}, which ignores all others.";

    private static FieldKind KindOf(SqlType type, string path) => type.Text switch
    {
        "VARCHAR" => FieldKind.Text,
        "BOOLEAN" => FieldKind.Boolean,
        "FLOAT" or "DOUBLE" => FieldKind.Floating,
        "DATE" => FieldKind.Date,
        "TIMESTAMP" or "TIMESTAMP WITH TIME ZONE" => FieldKind.Timestamp,
        "TIME" => FieldKind.Time,
        "UUID" => FieldKind.Uuid,
        "JSON" => FieldKind.Json,
        [.., '[', ']'] => FieldKind.List,
        _ when type is { Kind: SqlType.Nesting.Map, Children: [{ Name: "VARCHAR" }] } => FieldKind.Map,
        _ when type.Kind == SqlType.Nesting.Struct => FieldKind.Struct,
        _ => throw new TableException(
            $"A stream cannot read the column {path} as {type.Text}. Make it VARCHAR in columns = {{...}}, and cast it in the query."),
    };

    private static string? Format(IFormattable? value, string format) => value?.ToString(format, CultureInfo.InvariantCulture);

    /// <summary>The number times ten to the power of the scale, if that is an integer.</summary>
    private static BigInteger? Unscaled(string text, int scale)
    {
        if (text.Length > MaxNumberLength || Number().Match(text) is not { Success: true, Groups: var parts })
            return null;

        var digits = BigInteger.Parse(parts[1].Value + parts[2].Value, CultureInfo.InvariantCulture);
        var shift = scale - parts[2].Length + (parts[3].Success ? int.Parse(parts[3].ValueSpan, CultureInfo.InvariantCulture) : 0);
        var power = BigInteger.Pow(10, Math.Abs(shift));
        return shift >= 0 ? digits * power : digits % power == 0 ? digits / power : null;
    }

    [GeneratedRegex(@"\A(-?(?:0|[1-9][0-9]*))(?:\.([0-9]+))?(?:[eE]([-+]?[0-9]{1,3}))?\z")]
    private static partial Regex Number();

    /// <summary>A fraction is approximate anyway. An integer may be an ID, and must keep its digits.</summary>
    private bool IsFloating(string text)
    {
        if (!IsNumber(text))
            return false;

        var value = Text == "FLOAT" ? float.Parse(text, CultureInfo.InvariantCulture) : double.Parse(text, CultureInfo.InvariantCulture);
        return double.IsFinite(value) && (text.Length <= SafeDigits || text.AsSpan().ContainsAny(".eE")
            || Unscaled(text, 0) == new BigInteger(value) || Unscaled(text, 0) == Unscaled(Format(value, "R")!, 0));
    }

    private string WithPoint(BigInteger unscaled)
    {
        var digits = Format(unscaled, $"D{Scale + 1}")!;
        return Scale == 0 ? digits : digits.Insert(digits.Length - Scale, ".");
    }
}
