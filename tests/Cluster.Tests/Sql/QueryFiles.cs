using System.Globalization;
using System.Reflection;

namespace Cluster.Tests.Sql;

/// <summary>A row of the flights table.</summary>
internal sealed record Flight(int Delay, int Distance, double Time);

/// <summary>The data files and the worker program for query tests.</summary>
internal static class QueryFiles
{
    public static string Folder { get; } = Path.Combine(Repository.Root, "tests", "data", "query");

    public static string Csv { get; } = Path.Combine(Folder, "flights.csv");

    public static string Worker { get; } = Path.GetFullPath(
        typeof(QueryFiles).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(data => data.Key == "QueryWorker").Value!);

    /// <summary>The flights, parsed in plain C#.</summary>
    public static IReadOnlyList<Flight> Flights { get; } =
        [.. File.ReadLines(Csv).Skip(1).Select(line => line.Split(',')).Select(cells => new Flight(
            int.Parse(cells[0], CultureInfo.InvariantCulture),
            int.Parse(cells[1], CultureInfo.InvariantCulture),
            double.Parse(cells[2], CultureInfo.InvariantCulture)))];
}
