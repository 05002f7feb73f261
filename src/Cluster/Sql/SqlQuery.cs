using System.Runtime.CompilerServices;
using System.Text;
using Cluster.Sql.Protocol;

namespace Cluster.Sql;

/// <summary>
/// A query, made from an interpolated string: <c>$"SELECT * FROM 'sales.csv' WHERE city = {city}"</c>. What stands in its holes travels as parameters
/// and never becomes part of the SQL text, so it needs no quotes and cannot change the query.
/// <para>
/// A hole may hold null, a number, text, a date or time, a <see cref="Guid"/>, an enum (as its name), bytes, or a list of these (<c>WHERE id IN {ids}</c>).
/// A file name in a hole goes through a function: <c>FROM read_csv({file})</c>.
/// </para>
/// </summary>
[InterpolatedStringHandler]
public sealed class SqlQuery
{
    private readonly StringBuilder _text;
    private readonly Dictionary<string, object?> _parameters = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Called by the compiler for an interpolated string.</summary>
    public SqlQuery(int literalLength, int formattedCount) => _text = new StringBuilder(literalLength + (formattedCount * 8));

    /// <summary>The SQL text, with <c>$name</c> where the holes were.</summary>
    public string Text => _text.ToString();

    /// <summary>What was in the holes, by the names in <see cref="Text"/>.</summary>
    public IReadOnlyDictionary<string, object?> Parameters => _parameters;

    /// <summary>How many rows are wanted at most; null (the default) for all. <see cref="SqlTable.IsCut"/> says whether there were more.</summary>
    public int? MaxRows { get; set; }

    /// <summary>Where relative paths in the query start, as an absolute path; null (the default) for the working folder of this process.</summary>
    public string? Folder { get; set; }

    /// <summary>A query from a text that is SQL as a whole. Put no values from outside into it: give them as parameters.</summary>
    /// <param name="text">The query, with <c>$name</c> where a value belongs.</param>
    /// <param name="parameters">The values by name, without the <c>$</c>. The query must use each of them.</param>
    /// <exception cref="ArgumentException">A name is none that SQL has, or a value is of a type that cannot be a parameter.</exception>
    public static SqlQuery FromText(string text, IReadOnlyDictionary<string, object?>? parameters = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(text);
        var query = new SqlQuery(text.Length, 0);
        query.AppendLiteral(text);
        foreach (var (name, value) in parameters ?? new Dictionary<string, object?>())
        {
            if (!IsName(name))
            {
                throw new ArgumentException($"'{name}' cannot be the name of a parameter. Use letters, digits and underscores, with a letter first, and no $.", nameof(parameters));
            }

            query.Add(name, value, name);
        }

        return query;
    }

    /// <summary>Called by the compiler for the text between the holes.</summary>
    public void AppendLiteral(string value) => _text.Append(value);

    /// <summary>Called by the compiler for a hole. The parameter gets the variable's name, which errors then show.</summary>
    /// <exception cref="ArgumentException">A value of this type cannot be a parameter.</exception>
    public void AppendFormatted<T>(T value, [CallerArgumentExpression(nameof(value))] string expression = "")
    {
        // The same variable twice is one parameter, unless it has changed in between.
        var name = IsName(expression) ? expression : "p1";
        for (var i = 1; _parameters.TryGetValue(name, out var same) && !Equals(same, value); i++)
        {
            name = $"p{i}";
        }

        Add(name, value, expression);
        _text.Append('$').Append(name);
    }

    /// <summary>The parameters as the query worker reads them.</summary>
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
                $"{{{expression}}} is of type {value!.GetType()}, which cannot be a parameter. Use a number, text, date, time, Guid, enum, bytes or a list of these.", nameof(value), e);
        }

        _parameters[name] = value;
    }

    internal static bool IsName(string expression) =>
        expression.Length > 0 && char.IsAsciiLetter(expression[0]) && expression.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '_');
}
