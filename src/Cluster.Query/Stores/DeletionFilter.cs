using Cluster.Shared;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>A function that tests the current query's deletion vectors. Unlike a join, it keeps the order of the rows.</summary>
internal static class DeletionFilter
{
    public const string Function = "cluster_is_deleted";

    private static readonly OrderedDictionary<byte[], DeletedRows> Vectors = [];

    public static void Register(DuckDBConnection database) =>
        database.RegisterScalarFunction<int, long, bool>(Function, (readers, writer, count) =>
        {
            for (var row = 0UL; row < count; row++)
            {
                var number = readers[0].GetValue<int>(row);
                writer.WriteValue(number >= 0 && Vectors.GetAt(number).Value.Contains(readers[1].GetValue<long>(row)), row);
            }
        });

    public static void BeginQuery() => Vectors.Clear();

    /// <summary>Returns the function's first argument for a file.</summary>
    public static int NumberOf(PinnedTableFile file)
    {
        if (file.Deleted is not { } bytes)
            return -1;

        if (!Vectors.ContainsKey(bytes))
            Vectors.Add(bytes, new DeletedRows(bytes));

        return Vectors.IndexOf(bytes);
    }
}
