using System.Globalization;
using System.Numerics;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>
/// The SQL function <c>pg_compute(operation, left, right)</c>, which computes with the text of numbers as PostgreSQL's numeric does. Views
/// that PostgreSQL clients have created call it, so its operations must not change.
/// </summary>
internal static class PostgresNumbers
{
    private const int MaxDigits = 38;
    private const int MaxScale = 1000;

    /// <summary>Separates the bounds of a quotient whose last digits are unknown. Rounding it may give one number again.</summary>
    private const string Between = "..";

    private const string Remedy = "Apply round(x, places) to it, or compute with float8.";
    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    public static void Register(DuckDBConnection database) =>
        database.RegisterScalarFunction<string, string, string, string>("pg_compute", (readers, writer, count) =>
        {
            for (var row = 0UL; row < count; row++)
            {
                if (readers[0].IsValid(row) && readers[1].IsValid(row) && readers[2].IsValid(row))
                    writer.WriteValue(Compute(Text(0), Text(1), Text(2)), row);
                else
                    writer.WriteNull(row);

                string Text(int argument) => readers[argument].GetValue<string>(row);
            }
        });

    private static string Compute(string operation, string left, string right) => operation switch
    {
        "float4" => Print(left, float.Parse(Finite(left), Invariant).ToString(Invariant), 6),
        "float8" => Print(left, double.Parse(Finite(left), Invariant).ToString(Invariant), 15),
        "round float4" or "round float8" when Finite(left) != left => throw new QueryException($"A numeric cannot be {left} here."),
        "round float4" => $"{Number.Parse(float.Parse(left, Invariant).ToString("E5", Invariant)).Trimmed()}",
        "round float8" => $"{Number.Parse(double.Parse(left, Invariant).ToString("E14", Invariant)).Trimmed()}",
        "numeric" => Number.Parse(left) is { IsPadded: false } number ? $"{number}" : throw UnknownScale(left),
        "to_char" => Place(left, right),
        "/" => Divide(Number.Parse(left), Number.Parse(right)),
        "variance" or "stddev" when Number.Parse(left).Unscaled.IsZero => "0",
        "variance" => Compute("/", left, right),
        "stddev" => $"{Root(Number.Parse(Compute("numeric", Compute("/", left, right), "")))}",
        not ("%" or "fit") when HasBounds(left) || HasBounds(right) => ComputeBounds(operation, left, right),
        _ => $"{Compute(operation, Number.Parse(left), Number.Parse(right))}",
    };

    private static bool HasBounds(string text) => text.Contains(Between, StringComparison.Ordinal);

    private static string ComputeBounds(string operation, string left, string right)
    {
        var results = (from one in left.Split(Between)
                       from other in right.Split(Between)
                       select Compute(operation, Number.Parse(one), Number.Parse(other))).ToList();
        var scale = results.Max(result => result.Scale);
        var (least, most) = (results.MinBy(result => result.At(scale)), results.MaxBy(result => result.At(scale)));
        return least == most && operation is not ("+" or "-" or "*") ? $"{least}" : $"{least}{Between}{most}";
    }

    private static Number Compute(string operation, Number left, Number right)
    {
        var (scale, isPadded) = (Math.Max(left.Scale, right.Scale), left.IsPadded || right.IsPadded);
        return operation switch
        {
            "%" when right.Unscaled.IsZero => throw new QueryException("division by zero"),
            "+" => new(left.At(scale) + right.At(scale), scale, isPadded),
            "-" => new(left.At(scale) - right.At(scale), scale, isPadded),
            "%" => new(left.At(scale) % right.At(scale), scale, isPadded),
            "*" => new(left.Unscaled * right.Unscaled, left.Scale + right.Scale, isPadded),
            "round" or "trunc" or "floor" or "ceil" => Quotient(left, new(1, 0), (int)right.Unscaled, operation),
            "fit" => left.Trimmed() is var fitted && fitted.Scale <= right.Unscaled && left.Exponent < MaxDigits - right.Unscaled
                ? fitted
                : throw new QueryException($"Out of Range Error: the numeric {fitted} has too many digits. {Remedy}"),
            _ => throw new QueryException($"pg_compute has no operation {operation}."),
        };
    }

    /// <summary>PostgreSQL keeps at least 16 significant digits, estimated in groups of four, and the scale of each operand.</summary>
    private static string Divide(Number left, Number right)
    {
        if (right.Unscaled.IsZero)
            throw new QueryException("division by zero");

        var least = 16 - (4 * (left.Group - right.Group - (left.Lead <= right.Lead ? 1 : 0)));
        var (longest, shortest) = (With(left.Scale, right.Scale), With(left.MinScale, right.MinScale));
        return longest.Unscaled == shortest.At(longest.Scale)
            ? $"{longest with { IsPadded = longest.Scale != shortest.Scale }}"
            : $"{shortest with { Unscaled = shortest.Unscaled - 1 }}{Between}{shortest with { Unscaled = shortest.Unscaled + 1 }}";

        Number With(int one, int other) => Quotient(left, right, Math.Min(MaxScale, Math.Max(least, Math.Max(one, other))), "round");
    }

    private static Number Quotient(Number left, Number right, int scale, string rounding)
    {
        var common = Math.Max(left.Scale - scale, right.Scale);
        var divisor = right.At(common);
        var (whole, rest) = BigInteger.DivRem(left.At(common + scale), divisor);
        whole += (rounding, rest.Sign) switch { ("round", _) => 2 * rest / divisor, ("floor", -1) or ("ceil", 1) => rest.Sign, _ => 0 };
        var result = new Number(whole, scale);
        return scale < 0 ? new(result.At(0), 0) : result;
    }

    /// <summary>The square root, rounded to the number's own scale.</summary>
    private static Number Root(Number number)
    {
        var square = 4 * number.At(2 * number.Scale);
        var twice = BigInteger.One << (int)((square.GetBitLength() + 1) / 2);
        while (twice * twice > square)
            twice = (twice + (square / twice)) / 2;

        return number with { Unscaled = (twice + 1) / 2 };
    }

    /// <summary>Puts a number into a format of <c>to_char</c>, such as <c>FMS9,990.00</c>. It has the format's decimal places.</summary>
    private static string Place(string number, string format)
    {
        var (isCompact, picture) = (format[0] == 'F', format.TrimStart('F', 'M', 'S'));
        var (places, digits) = (picture.Split('.'), number.TrimStart('-').Split('.'));
        var slots = places[0].Replace(",", "", StringComparison.Ordinal);
        var fits = digits[0].Length <= slots.Length;
        var whole = fits ? digits[0].TrimStart('0').PadLeft(slots.TrimStart('9').Length, '0') : new('#', slots.Length);
        var fraction = places is not [_, var decimals] ? ""
            : !fits ? "." + new string('#', decimals.Length)
            : "." + (isCompact ? digits[1].TrimEnd('0').PadRight(decimals.TrimEnd('9').Length, '0') : digits[1]);
        whole = whole is "" && fraction.Length < 2 ? "0" : whole;
        for (var place = 1; place < whole.Length; place++)
            whole = places[0][^(place + 1)] == ',' ? whole.Insert(whole.Length - place, ",") : whole;

        var text = (number[0] == '-' ? "-" : format.Contains('S') ? "+" : "") + whole + fraction;
        return isCompact ? text : text.PadLeft(picture.Length + 1);
    }

    private static string Finite(string text) => text.Any(char.IsAsciiDigit) ? text : "0";

    /// <summary>PostgreSQL's text of a floating-point number, from its shortest digits.</summary>
    private static string Print(string given, string shortest, int maxExponent)
    {
        var number = Number.Parse(shortest).Trimmed();
        var exponent = number.Exponent;
        return given.Contains("nan", StringComparison.Ordinal) ? "NaN"
            : given.Contains("inf", StringComparison.Ordinal) ? given.Replace("inf", "Infinity", StringComparison.Ordinal)
            : number.Unscaled.IsZero ? shortest
            : exponent >= -4 && exponent < maxExponent ? $"{number}"
            : $"{new Number(number.Unscaled, number.Scale + exponent).Trimmed()}e{exponent.ToString("+00;-00", Invariant)}";
    }

    private static QueryException UnknownScale(string text) =>
        new($"This is not supported: the result depends on the trailing zeros of the computed numeric {text.TrimStart('~')}. {Remedy}");

    /// <summary>A padded number, written with a tilde, may have fewer trailing zeros in PostgreSQL.</summary>
    private readonly record struct Number(BigInteger Unscaled, int Scale, bool IsPadded = false)
    {
        public int MinScale => IsPadded ? Trimmed().Scale : Scale;

        /// <summary>The power of ten of the first digit.</summary>
        public int Exponent => Unscaled.IsZero ? 0 : Digits.Length - 1 - Scale;

        public int Group => Exponent >> 2;

        /// <summary>The value of the first group of four digits.</summary>
        public int Lead => int.Parse($"{Digits}000".AsSpan(0, (Exponent & 3) + 1), Invariant);

        private string Digits => BigInteger.Abs(Unscaled).ToString(Invariant);

        public static Number Parse(string text)
        {
            var parts = (HasBounds(text) ? throw UnknownScale($"near {text.Split(Between)[0]}") : text).TrimStart('~').Split('e', 'E');
            var point = parts[0].IndexOf('.');
            var scale = (point < 0 ? 0 : parts[0].Length - point - 1) - (parts.Length > 1 ? short.Parse(parts[1], Invariant) : 0);
            var unscaled = BigInteger.Parse(point < 0 ? parts[0] : parts[0].Remove(point, 1), Invariant);
            return scale > 0 ? new(unscaled, scale, text is ['~', .., '0']) : new(new Number(unscaled, scale).At(0), 0);
        }

        public BigInteger At(int scale) => Unscaled * BigInteger.Pow(10, scale - Scale);

        public Number Trimmed()
        {
            var zeros = Unscaled.IsZero ? Scale : Math.Min(Scale, Digits.Length - Digits.TrimEnd('0').Length);
            return new(Unscaled / BigInteger.Pow(10, zeros), Scale - zeros);
        }

        public override string ToString()
        {
            var digits = Digits.PadLeft(Scale + 1, '0');
            return (IsPadded ? "~" : "") + (Unscaled.Sign < 0 ? "-" : "")
                + (Scale == 0 ? digits : digits.Insert(digits.Length - Scale, "."));
        }
    }
}
