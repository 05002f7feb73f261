using System.Runtime.CompilerServices;
using System.Text;
using Cluster.Shared;
using Cluster.Sql.Protocol;

namespace Cluster.Sql;

/// <summary>
/// A query built from an interpolated string: <c>$"SELECT * FROM 'sales.csv' WHERE city = {city}"</c>. Interpolated values are sent as
/// parameters and never become part of the SQL text, so they need no quotes and cannot alter the query.
/// <para>
/// A value may be null, a number, a string, a date or time, a <see cref="Guid"/>, an enum (sent as its name), bytes, or a list of these
/// (<c>WHERE id IN {ids}</c>). To interpolate a file name, pass it to a function: <c>FROM read_csv({file})</c>.
/// </para>
/// </summary>
[InterpolatedStringHandler]
public sealed class SqlQuery
{
    private static readonly string[] WritingKeywords =
        ["CREATE", "INSERT", "DROP", "COPY", "OPTIMIZE", "VACUUM", "UPDATE", "DELETE", "MERGE", "ALTER", "TRUNCATE", "RESTORE"];

    private readonly StringBuilder _text;
    private readonly Dictionary<string, object?> _parameters = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Creates an empty query. The compiler calls this for an interpolated string.</summary>
    public SqlQuery(int literalLength, int formattedCount) => _text = new StringBuilder(literalLength + (formattedCount * 8));

    /// <summary>Gets the SQL text, with <c>$name</c> in place of each interpolated value.</summary>
    public string Text => _text.ToString();

    /// <summary>
    /// Gets whether the text begins with a keyword such as <c>CREATE</c> or <c>INSERT</c>, also after a <c>WITH</c> clause, and so needs
    /// <see cref="ClusterSql.ExecuteAsync"/>.
    /// </summary>
    public bool Writes => Array.Exists(WritingKeywords, SqlToken.Verb(Text).Is);

    /// <summary>Gets the parameter values, keyed by their names in <see cref="Text"/>.</summary>
    public IReadOnlyDictionary<string, object?> Parameters => _parameters;

    /// <summary>
    /// Gets or sets the maximum number of rows to return, or null (the default) for all rows. <see cref="SqlTable.IsCut"/> reports whether
    /// there were more.
    /// </summary>
    public int? MaxRows { get; set; }

    /// <summary>
    /// Gets or sets the absolute path of the folder against which the query's relative paths are resolved, or null (the default) for this
    /// process's working directory.
    /// </summary>
    public string? Folder { get; set; }

    internal SqlMoment? Moment { get; set; }

    /// <summary>Creates a query from raw SQL. Do not put untrusted values in the text; pass them as parameters.</summary>
    /// <param name="text">The SQL text, with <c>$name</c> for each parameter.</param>
    /// <param name="parameters">The values by name, without the <c>$</c>. The query must use all of them.</param>
    /// <exception cref="ArgumentException">A name is not a valid parameter name, or a value has an unsupported type.</exception>
    public static SqlQuery FromText(string text, IReadOnlyDictionary<string, object?>? parameters = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(text);
        var query = new SqlQuery(text.Length, 0);
        query.AppendLiteral(text);
        foreach (var (name, value) in parameters ?? new Dictionary<string, object?>())
        {
            if (!IsName(name))
            {
                throw new ArgumentException(
                    $"'{name}' cannot be the name of a parameter. Use letters, digits and underscores, with a letter first, and no $.",
                    nameof(parameters));
            }

            query.Add(name, value, name);
        }

        return query;
    }

    /// <summary>Appends SQL text. The compiler calls this for the literal parts of an interpolated string.</summary>
    public void AppendLiteral(string value) => _text.Append(value);

    /// <summary>
    /// Appends a parameter. The compiler calls this for each interpolated value. The parameter is named after the variable, so error
    /// messages show that name.
    /// </summary>
    /// <exception cref="ArgumentException">The value's type is not supported as a parameter.</exception>
    public void AppendFormatted<T>(T value, [CallerArgumentExpression(nameof(value))] string expression = "")
    {
        // A variable that is used twice becomes one parameter, unless its value changed in between.
        var name = IsName(expression) ? expression : "p1";
        for (var i = 1; _parameters.TryGetValue(name, out var same) && !Equals(same, value); i++)
            name = $"p{i}";

        Add(name, value, expression);
        _text.Append('$').Append(name);
    }

    /// <summary>Serializes the parameters for the query worker.</summary>
    internal byte[] ParameterBytes()
    {
        var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write(_parameters.Count);
        foreach (var (name, value) in _parameters)
        {
            writer.Write(name);
            SqlValues.Write(writer, value);
        }

        return stream.ToArray();
    }

    private void Add(string name, object? value, string expression)
    {
        try
        {
            SqlValues.Write(new BinaryWriter(Stream.Null), value);
        }
        catch (NotSupportedException e)
        {
            throw new ArgumentException(
                $"{{{expression}}} is of type {value!.GetType()}, which cannot be a parameter. "
                    + $"Use a number, text, date, time, Guid, enum, bytes or a list of these.",
                nameof(value),
                e);
        }

        _parameters[name] = value;
    }

    internal static bool IsName(string expression) =>
        expression.Length > 0 && char.IsAsciiLetter(expression[0])
            && expression.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '_');
}
