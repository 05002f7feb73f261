using Cluster.Learning;
using Cluster.Silo.Stores;
using Cluster.Sql;

namespace Cluster.Tests.Longevity;

public sealed class ErasedValueTests
{
    private const string Secret = "zoe@example.org";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task ErasedValue_AfterTrainings_IsInNoFileOfTheCluster_AndOtherCopiesStayForADay()
    {
        await using var aging = await AgingCluster.StartAsync(1);
        var learning = aging.Client.Learning;
        await aging.ExecuteAsync(
            $"CREATE TABLE people AS SELECT i, i % 2 = 0 AS even, if(i = 7, '{Secret}', 'x') AS mail FROM range(40) t(i)");
        await aging.ExecuteAsync("CREATE TABLE people_count AS SELECT i, i % 2 = 0 AS even FROM range(40) t(i)");
        await aging.ExecuteAsync("CREATE VIEW everyone AS FROM People");
        var people = await learning.ReadTableAsync("people", null, Token);
        await new LogisticRegression().FitAsync(people.Drop("mail"), "even", cancellationToken: Token);
        await learning.ReadQueryAsync(SqlQuery.FromText("SELECT * FROM everyone"), null, Token);
        var other = await learning.ReadTableAsync("people_count", null, Token);
        Assert.Equal(3, await CountAsync());

        await aging.ExecuteAsync($"DELETE FROM people WHERE i = 7");
        var vacuum = await aging.ExecuteAsync("VACUUM people RETAIN 0 HOURS");

        Assert.StartsWith("Deleted 2 temporary results", Assert.Single(vacuum.Warnings), StringComparison.Ordinal);
        Assert.Equal(0, await CountAsync());
        await new LogisticRegression().FitAsync(other, "even", cancellationToken: Token);
        aging.Clock.Advance(TimeSpan.FromHours(25));
        await aging.Get<TemporaryFiles>().SweepAsync(Token);
        Assert.False(Directory.Exists(Path.Combine(aging.StoreFolder, ".tmp")));

        await aging.Cluster.StopAsync();
        var files = new[] { aging.StoreFolder, aging.Cluster.Folder }.SelectMany(Files);
        Assert.DoesNotContain(files, file => File.ReadAllBytes(file).AsSpan().IndexOf("zoe@example"u8) >= 0);

        // A Parquet file is compressed, so a query must look into it.
        async Task<long> CountAsync()
        {
            var found = 0L;
            foreach (var file in Files(aging.StoreFolder).Where(file => file.EndsWith(".parquet", StringComparison.Ordinal)))
            {
                var path = $"store://main/{Path.GetRelativePath(aging.StoreFolder, file).Replace('\\', '/')}";
                var query = SqlQuery.FromText($"SELECT count(*) FROM read_parquet('{path}') t WHERE t::VARCHAR LIKE '%{Secret}%'");
                found += (await aging.Client.Sql.QueryAsync<long>(query, Token)).Single();
            }

            return found;
        }

        static string[] Files(string folder) => Directory.GetFiles(folder, "*", SearchOption.AllDirectories);
    }
}
