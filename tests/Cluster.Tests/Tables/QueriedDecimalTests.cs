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

    [LongFact]
    public async Task ReadSql_OfShortNumbers_GivesTheirValues()
    {
        using var folder = new TemporaryFolder();
        var query = SqlQuery.FromText($"FROM '{folder.Write("a.csv", "amount,rate\n10.5,1e-3\n9.25,\n-2,NA\n")}' ORDER BY amount");

        var rows = await silos.Client.Data.ReadSql<Payment>(query).ToListAsync(TestContext.Current.CancellationToken);

        Assert.Equal([new Payment(-2, null), new Payment(9.25m, null), new Payment(10.5m, 0.001m)], rows);
    }

    internal sealed record Payment(decimal Amount, decimal? Rate);
}
