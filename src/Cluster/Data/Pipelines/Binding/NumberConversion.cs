using System.Globalization;
using System.Numerics;

namespace Cluster.Data.Pipelines;

/// <summary>Converts between types of numbers.</summary>
internal static class NumberConversion
{
    /// <summary>
    /// Converts like a checked cast, except that a floating-point number becomes the decimal of its shortest digits. A cast would turn 0.1
    /// into 0.1000000000000000055511151231.
    /// </summary>
    /// <exception cref="OverflowException">The number does not fit.</exception>
    public static TTo To<TFrom, TTo>(TFrom number)
        where TFrom : INumber<TFrom>
        where TTo : INumber<TTo> => typeof(TTo) == typeof(decimal) && IsFloatingPoint(typeof(TFrom)) && TFrom.IsFinite(number)
            ? TTo.Parse(number.ToString(null, CultureInfo.InvariantCulture), NumberStyles.Float, CultureInfo.InvariantCulture)
            : TTo.CreateChecked(number);

    private static bool IsFloatingPoint(Type type) => type == typeof(double) || type == typeof(float);
}
