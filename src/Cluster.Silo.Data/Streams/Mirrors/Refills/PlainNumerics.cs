using Cluster.Silo.Streams.Inputs.Changes;

namespace Cluster.Silo.Streams.Mirrors.Refills;

/// <summary>The most digits before and after the point that values of a column had which did not fit it.</summary>
internal sealed record NumericRange(int Column, int Digits, int Places);

/// <summary>A <c>numeric</c> without digits has no exact DECIMAL. Its copy moves the point when a value needs that.</summary>
internal static class PlainNumerics
{
    private const int Precision = 38, MaxPlaces = 28;

    /// <summary>PostgreSQL divides with at least 16 places, in steps of four. More places would leave less room for products.</summary>
    private const int QuotientPlaces = 16, Step = 4;

    /// <summary>Returns the copy with types that hold a row too. Returns null if no such column needs that, or if no type does.</summary>
    public static MirroredTable? TryWiden(MirroredTable copy, string?[] row)
    {
        var misfits = copy.Shape!.Columns.Zip(row, (column, value) => (Column: column, Value: value))
            .Where(one => IsPlain(one.Column) && IsFinite(one.Value) && one.Column.NewConversion()(one.Value!) is null)
            .Select(one => RangeOf(one.Column.Number, one.Value!)).ToList();
        if (misfits is [])
            return null;

        NumericRange[] ranges =
        [
            .. misfits.Concat(copy.Ranges ?? []).GroupBy(range => range.Column)
                .Select(same => new NumericRange(same.Key, same.Max(range => range.Digits), same.Max(range => range.Places))),
        ];
        if (Array.Exists(ranges, range => range.Places > MaxPlaces || range.Digits + range.Places > Precision))
            return null;

        var cause = $"The column {copy.Shape.Find(misfits[0].Column)!.Name} of {copy.Sources[^1]} needs more digits.";
        return copy.Outdated(cause) with { Ranges = ranges, Shape = Apply(copy.Shape, ranges) };
    }

    /// <summary>Gives the columns the types that their earlier values needed.</summary>
    public static SourceShape Apply(SourceShape shape, NumericRange[]? ranges) => shape with
    {
        Columns = Array.ConvertAll(shape.Columns, column =>
            IsPlain(column) && ranges?.FirstOrDefault(range => range.Column == column.Number) is { } range
                ? column with { Type = TypeOf(range) }
                : column),
    };

    private static bool IsPlain(SourceColumn column) => column.Chosen is null && TextRows.DigitsOf(column.Type)?.Precision == Precision;

    private static bool IsFinite(string? value) => value is [.., >= '0' and <= '9'];

    private static NumericRange RangeOf(int column, string value)
    {
        var parts = value.Split('.');
        return new(column, parts[0].TrimStart('-', '0').Length, parts is [_, var fraction] ? fraction.TrimEnd('0').Length : 0);
    }

    private static string TypeOf(NumericRange range)
    {
        var places = Math.Max(QuotientPlaces, (range.Places + Step - 1) / Step * Step);
        return FormattableString.Invariant($"DECIMAL({Precision},{Math.Min(places, Precision - range.Digits)})");
    }
}
