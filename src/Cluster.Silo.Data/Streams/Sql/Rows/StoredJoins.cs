using System.Text.Json.Nodes;
using Cluster.Formats;
using Cluster.Silo.Sql.Inputs;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Splitting;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Sql.Workers;
using Cluster.Sql;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>Finds the tables of a stream in its statement. A plan that 0.5.0 stored has only their copies.</summary>
internal sealed class StoredJoins(QueryWorkers workers, Func<QueryBinder> newBinder)
{
    /// <exception cref="ClusterException">The statement no longer leads to the same tables.</exception>
    public async Task<JoinedTable[]> FindAsync(string stream, string statement, IEnumerable<string> names, CancellationToken stop)
    {
        var reader = new StatementReader(new SqlQuestion(statement, new byte[sizeof(int)], "", 0));
        reader.Until(() => reader.Sees("AS") && !reader.Peek(-1).Is("CHANGES"));
        var session = new PlanningSession(workers, newBinder, "", stop);
        var tree = new StreamTree(session, [new(0, new SqlSource(SqlSourceKind.Pushed, "") { Columns = [new("any", "INTEGER")] })]);
        try
        {
            var query = await session.ParseAsync(statement[reader.Next.End..]);
            foreach (var source in query.Nodes().Where(StreamTree.IsSource).ToList())
                source["children"] = new JsonArray(Tree.Constant(0));

            await tree.ParseAsync(await session.TextAsync(query));
            return tree.Copies.Select(copy => copy.Name).ToHashSet().SetEquals(names)
                ? [.. tree.Copies]
                : throw new TableException("They are no longer the same.");
        }
        catch (TableException e)
        {
            throw new ClusterException(
                $"The stream cannot tell whether its tables have changed. {e.Message} {KeyedCopies.RemedyFor(stream)}");
        }
    }
}
