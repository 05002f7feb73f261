using System.Text;
using System.Text.Json;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Runs the <see cref="ScriptStep"/>s of one request. Each is checked as a query is, and none is granted a file.</summary>
internal static class ScriptRun
{
    private static readonly TimeSpan SizeChecks = TimeSpan.FromMilliseconds(50);

    public static WorkerFrame Answer(WorkerRequest request, string folder)
    {
        Environment.CurrentDirectory = Path.Combine(folder, WorkerRequest.StoredFolder);
        using var database = Database.Open(request, folder);
        using var connection = database.Connect();
        using var command = connection.CreateCommand();
        var (files, steps) = (new RowFiles(), JsonSerializer.Deserialize<ScriptStep[]>(request.Text)!);
        var limit = new FolderLimit(ScriptStep.Outputs, request.StoreBytes, SizeChecks,
            $"A step of the query gives more than {request.StoreBytes >> 20:N0} MiB of rows. Select fewer rows or columns.");
        try
        {
            var numbers = limit.Run(command, () => Array.ConvertAll(steps, step => Run(connection, command, files, step)));
            files.Detach(connection);
            database.Keep();
            return new WorkerFrame(WorkerFrameKind.Table, JsonSerializer.SerializeToUtf8Bytes(numbers));
        }
        catch (Exception failure) when (failure is QueryException or DuckDBException)
        {
            // Keep the database: the search for a bad event fails a dozen times, and opening a new one costs more than a step.
            if (failure.Message.Split(':')[0] is "Conversion Error" or "Invalid Input Error" or "Out of Range Error"
                && Database.Rows(connection, "FROM duckdb_databases() WHERE path IS NOT NULL", _ => 0) is [])
            {
                database.Keep();
            }

            return new WorkerFrame(WorkerFrameKind.Failure, Encoding.UTF8.GetBytes(
                failure.Message.StartsWith("Out of Memory", StringComparison.Ordinal)
                    ? FailureText.Of(failure.Message, request)
                    : failure.Message.Split("\n\nLINE ")[0]));
        }
    }

    private static long? Run(DuckDBConnection database, DuckDBCommand command, RowFiles files, ScriptStep step)
    {
        var (name, query) = (SqlText.Identifier(step.Name), step.Text);
        if (step.Kind == ScriptStepKind.Files)
            query = files.Read(database, step.Text.Split(' '));
        else
            Statement.Check(database, query);

        query = AsOfJoins.Guard(database, query);
        var columns = step.Kind == ScriptStepKind.Rows ? ResultColumns.Of(database, query, []) : [];

        // Streams store these files and read old ones together with new ones, so the choice of a format must not change.
        if (!ParquetRows.Fit([.. columns.Where(column => column.Type is not (ColumnReading.TimestampWithZone or "UUID"))]))
        {
            RowFiles.Write(database, command, query, columns, step.Name, areMany: false);
            return null;
        }

        command.CommandText = step.Kind switch
        {
            ScriptStepKind.Files or ScriptStepKind.View => $"CREATE OR REPLACE TEMP VIEW {name} AS {query}",
            ScriptStepKind.Table => $"CREATE TEMP TABLE {name} AS {query}",
            ScriptStepKind.Rows => ParquetRows.Writing(query, columns, step.Name, "snappy"),
            ScriptStepKind.Lines => $"COPY ({query}) TO {SqlText.Quoted(step.Name)} (FORMAT json)",
            _ => query,
        };
        if (step.Kind == ScriptStepKind.Number)
            return command.ExecuteScalar() as long?;

        command.ExecuteNonQuery();
        return null;
    }
}
