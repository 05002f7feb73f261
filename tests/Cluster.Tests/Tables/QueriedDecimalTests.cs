using Cluster.Sql;

namespace Cluster.Tests.Tables;

[Collection(nameof(TableSilos))]
public sealed class QueriedDecimalTests(TableSilos silos)
{
    [LongFact]
    public async Task ReadSql_OfACsvFile_GivesAllDigits()
    {
        using var folder = new TemporaryFolder();
        var query = SqlQuery.FromText($"FROM '{folder.Write("a.csv", "amount,rate\n12345678901234.5678,1.10\n2,3\n")}' WHERE amount > 9");

        var rows = await silos.Client.Data.ReadSql<Payment>(query).ToListAsync(TestContext.Current.CancellationToken);

        Assert.Equal(new Payment(12345678901234.5678m, 1.1m), Assert.Single(rows));
    }

    internal sealed record Payment(decimal Amount, decimal? Rate);
}
