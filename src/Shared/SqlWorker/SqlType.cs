using System.Text.Json;
using Cluster.Shared;

namespace Cluster.Sql.Protocol;

/// <summary>A type as DuckDB writes it, with the types that are nested in it. Each object is one place in a column.</summary>
internal sealed class SqlType
{
    private readonly string _name;
    private readonly Nesting _nesting;
    private readonly SqlType[] _children = [];

    /// <param name="text">Such as <c>STRUCT(sizes BIGINT[])</c>.</param>
    /// <param name="name">The name of the field, for a field of a struct; the type of the keys, for the values of a map.</param>
    public SqlType(string text, string name = "")
    {
        (Text, _name) = (text, name);
        if (text.EndsWith(']'))
        {
            (_nesting, _children) = (Nesting.List, [new SqlType(text[..text.LastIndexOf('[')])]);
        }
        else if (text.StartsWith("MAP(", StringComparison.Ordinal) && Split(text[4..^1], ',') is [var key, var value])
        {
            (_nesting, _children) = (Nesting.Map, [new SqlType(value, key)]);
        }
        else if (text.StartsWith("STRUCT(", StringComparison.Ordinal)
            && Split(text[7..^1], ',').ConvertAll(field => Split(field, ' ')) is var fields && fields.TrueForAll(words => words.Count > 1))
        {
            (_nesting, _children) = (Nesting.Struct,
                [.. fields.Select(words => new SqlType(string.Join(' ', words[1..]), SqlToken.Unquoted(words[0])))]);
        }
    }

    public enum Nesting
    {
        None,
        List,
        Map,
        Struct,
    }

    public string Text { get; }

    public string Name => _name;

    public Nesting Kind => _nesting;

    public IReadOnlyList<SqlType> Children => _children;

    public bool IsStoredAsText => Text is "TIME" or "UUID" or "JSON";

    /// <summary>Whether a type is this one, or occurs within it.</summary>
    public bool Has(string type)
    {
        return Text == type || Array.Exists(_children, child => child.Has(type) || IsKeyOf(child));

        bool IsKeyOf(SqlType child) => _nesting == Nesting.Map && child._name == type;
    }

    /// <summary>The innermost types, each with an expression for the list of its values in <paramref name="value"/>.</summary>
    public IEnumerable<(SqlType Leaf, string Values)> Leaves(string value) => _nesting switch
    {
        Nesting.None => [(this, $"[{value}]")],
        Nesting.Struct => _children.SelectMany(field => field.Leaves(field.In(value))),
        _ => _children[0].Leaves("item")
            .Select(inner => (inner.Leaf, $"flatten(list_transform({Items(value)}, lambda item: {inner.Values}))")),
    };

    /// <summary>The type with other innermost types, and optionally with other types for the keys of maps.</summary>
    public string With(Func<SqlType, string> leaf, Func<string, string>? key = null) => _nesting switch
    {
        Nesting.None => leaf(this),
        Nesting.List => $"{_children[0].With(leaf, key)}[]",
        Nesting.Map => $"MAP({key?.Invoke(_children[0]._name) ?? _children[0]._name}, {_children[0].With(leaf, key)})",
        _ => $"STRUCT({string.Join(", ", _children.Select(field => $"{SqlText.Identifier(field._name)} {field.With(leaf, key)}"))})",
    };

    /// <summary>The type with text in place of the types that Delta Lake lacks, and that a table therefore only declares.</summary>
    public string AsStored() => With(leaf => leaf.IsStoredAsText ? "VARCHAR" : leaf.Text);

    /// <summary>A value of this type in JSON.</summary>
    public string Example(Func<SqlType, string> leaf) => _nesting switch
    {
        Nesting.None => leaf(this),
        Nesting.List => $"[{_children[0].Example(leaf)}]",
        Nesting.Map => _children[0].Text == "JSON" ? "null" : $"{{\"key\": {_children[0].Example(leaf)}}}",
        _ => $"{{{string.Join(", ", _children.Select(field => $"{JsonSerializer.Serialize(field._name)}: {field.Example(leaf)}"))}}}",
    };

    /// <summary>An expression that converts the innermost values of <paramref name="value"/>.</summary>
    /// <param name="value">An expression of this type.</param>
    /// <param name="leaf">Converts an innermost value.</param>
    /// <param name="item">Converts an element of a list after that.</param>
    public string Convert(string value, Func<SqlType, string, string> leaf, Func<string, string>? item = null)
    {
        if (_nesting == Nesting.None)
            return leaf(this, value);

        if (_nesting == Nesting.Struct)
        {
            var fields = Array.ConvertAll(_children, field => field.Convert(field.In(value), leaf, item));
            var named = _children.Zip(fields, (field, converted) => $"{SqlText.Quoted(field._name)}: {converted}");
            return fields.SequenceEqual(_children.Select(field => field.In(value)))
                ? value
                : $"CASE WHEN {value} IS NOT NULL THEN {{{string.Join(", ", named)}}} END";
        }

        var inner = _children[0].Convert("item", leaf, item);
        inner = _nesting == Nesting.List && item is not null ? item(inner) : inner;
        var items = $"list_transform({Items(value)}, lambda item: {inner})";
        return inner == "item" ? value : _nesting == Nesting.List ? items : $"map(map_keys({value}), {items})";
    }

    /// <summary>Splits at the separators that are outside of quotes and parentheses.</summary>
    private static List<string> Split(string text, char separator)
    {
        var parts = new List<string>();
        var (start, depth, quote) = (0, 0, '\0');
        for (var i = 0; i < text.Length; i++)
        {
            if (quote != '\0' || text[i] is '"' or '\'')
            {
                quote = quote == '\0' ? text[i] : text[i] == quote ? '\0' : quote;
            }
            else if (text[i] is '(' or ')')
            {
                depth += text[i] == '(' ? 1 : -1;
            }
            else if (text[i] == separator && depth == 0)
            {
                parts.Add(text[start..i].Trim());
                start = i + 1;
            }
        }

        return [.. parts, text[start..].Trim()];
    }

    private string In(string parent) => $"struct_extract({parent}, {SqlText.Quoted(_name)})";

    private string Items(string value) => _nesting == Nesting.Map ? $"map_values({value})" : value;
}
