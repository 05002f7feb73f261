using System.Numerics;
using System.Text.RegularExpressions;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Values that a query compares, and that DuckDB therefore converts to one type.</summary>
/// <param name="IsEquality">DuckDB itself refuses to order text and numbers.</param>
/// <param name="Names">For each operand that is not a constant, its column's name, or an empty one.</param>
/// <param name="Constants">The other operands.</param>
internal sealed partial record Comparison(bool IsEquality, List<string> Names, List<Constant> Constants)
{
    /// <summary>Whether a text may be a number or a time that some type cannot hold.</summary>
    public static bool MayChange(string text) => Changeable().IsMatch(text);

    /// <summary>Whether <see cref="Refusal"/> depends on the types.</summary>
    public bool NeedsTypes(IReadOnlyList<DuckDBParameter> parameters) =>
        (IsEquality && (Names.Count > 1 || HasNumber(parameters)))
        || Constants.Exists(constant => constant.In(parameters) is string text && MayChange(text));

    /// <summary>Returns how the conversion would change the comparison's meaning, or null.</summary>
    /// <param name="types">The types for <see cref="Names"/>.</param>
    /// <param name="parameters">The query's values.</param>
    /// <param name="isEmpty">Whether a column is text only because its file has no value for it.</param>
    public string? Refusal(string[] types, IReadOnlyList<DuckDBParameter> parameters, Func<string, bool> isEmpty)
    {
        var parts = types.Zip(Names, (type, name) => new SqlType(type, name).Leaves("")).SelectMany(leaves => leaves).ToList();
        var numbers = parts.Where(part => LostPart.IsNumber(part.Leaf.Text)).Select(part => part.Values)
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        var hasNumber = HasNumber(parameters);
        var texts = from part in parts
                    where IsEquality && part.Leaf.Text == FileColumn.Text && (hasNumber || numbers.Contains(part.Values))
                    where !isEmpty(part.Leaf.Name)
                    select $"{(part.Leaf.Name is "" ? "An expression" : $"The column {part.Leaf.Name}")} is text, and is compared with a "
                        + "number, so '007' would equal 7. To compare text, put the number in quotes or cast it to VARCHAR. "
                        + "To compare numbers, cast the text to BIGINT or DOUBLE.";
        var literals = from constant in Constants
                       from type in types
                       select constant.In(parameters) is string text ? Change(text, type, constant.IsUpperBound) : null;
        return texts.Concat(literals).FirstOrDefault(refusal => refusal is not null);
    }

    private static string? Change(string text, string type, bool isUpperBound)
    {
        if (LostPart.HasDate(type) && LostPart.HasShortYear(text))
            return $"'{text}' {LostPart.NoYear}";

        // The days up to 23:59 of a day are the days up to that day.
        return (type == "DATE" && isUpperBound) || LostPart.Of(text, type) is not { } lost
            ? null
            : $"'{text}' is compared with {type}, and would lose {lost.Name}. "
                + (LostPart.IsNumber(type) ? "Give it as a number, without quotes." : "Cast it to the type you mean, such as TIMESTAMPTZ.");
    }

    private bool HasNumber(IReadOnlyList<DuckDBParameter> parameters) => Constants.Select(constant => constant.In(parameters))
        .Any(value => value is BigInteger || Convert.GetTypeCode(value) is >= TypeCode.SByte and <= TypeCode.Decimal);

    [GeneratedRegex(@"^(?!(-?\d{1,7}|\d{4}-\d\d-\d\d)$)\s*[-+.\d]")]
    private static partial Regex Changeable();
}

/// <summary>A literal, or the name of a parameter. Any number stands for all numbers.</summary>
internal sealed record Constant(object? Value, string? Parameter = null)
{
    public bool IsUpperBound { get; init; }

    public object? In(IReadOnlyList<DuckDBParameter> parameters) =>
        Value ?? parameters.FirstOrDefault(parameter => SqlText.IsSameName(Parameter, parameter.ParameterName))?.Value;
}
