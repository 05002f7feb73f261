using System.Globalization;
using System.Text.Json.Serialization;
using Cluster.Benchmarks.Measuring;

namespace Cluster.Benchmarks.Results;

/// <summary>One measure of one contender in one workload, with its value in each run.</summary>
internal sealed record Figure(string Workload, string Contender, string Measure, string Unit, double[] Runs)
{
    [JsonIgnore]
    public double Median => Statistics.Median(Runs);

    [JsonIgnore]
    public bool IsOwn => Contender.StartsWith("Cluster", StringComparison.Ordinal);

    /// <summary>Rounds to significant digits.</summary>
    public static string Format(double value, int digits = 3)
    {
        var rounded = Round(value, digits);
        var decimals = rounded == 0 ? 0 : Math.Max(0, digits - 1 - (int)Math.Floor(Math.Log10(Math.Abs(rounded))));
        return rounded.ToString($"N{decimals}", CultureInfo.InvariantCulture);
    }

    public static double Round(double value, int digits) =>
        double.Parse(value.ToString($"G{digits}", CultureInfo.InvariantCulture), CultureInfo.InvariantCulture);

    /// <summary>A unit that ends in <c>/s</c> is a rate. Any other is a cost.</summary>
    public double SpeedOver(Figure other) => Unit.EndsWith("/s", StringComparison.Ordinal) ? Median / other.Median : other.Median / Median;

    public string WithUnit() => $"{Format(Median)}{(Unit is "" or ['/', ..] ? "" : " ")}{Unit}";
}
