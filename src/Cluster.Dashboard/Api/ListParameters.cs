using System.Globalization;

namespace Cluster.Dashboard.Api;

/// <summary>The parameters and headers that list endpoints share.</summary>
internal static class ListParameters
{
    /// <summary>The header with the total number of matches. The response may contain fewer.</summary>
    public const string TotalCount = "Total-Count";

    /// <exception cref="ArgumentException">The limit is out of range.</exception>
    public static void CheckLimit(int limit, int max)
    {
        if (limit < 1 || limit > max)
            throw new ArgumentException($"limit is {limit}; it must be from 1 to {max}.");
    }

    public static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
