using System.Globalization;

namespace Cluster.Data.Pipelines;

/// <summary>Tells cultures apart by their formats.</summary>
internal static class Cultures
{
    private static readonly DateTime Day = new(2024, 4, 3, 15, 4, 5, DateTimeKind.Utc);

    /// <summary>A culture's name and formats. They differ from those of the named culture if a program or its user has edited it.</summary>
    public static string Describe(CultureInfo culture) => string.Create(culture, $"{culture.Name} {-1234.5:N} {1234.5:C} {Day:G} {Day:D}");
}
