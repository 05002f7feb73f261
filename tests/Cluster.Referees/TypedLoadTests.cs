using Cluster.Sql;

namespace Cluster.Referees;

/// <summary>Checks with deltalake that a table holds the same values as COPY stores in DuckDB and PostgreSQL.</summary>
public sealed class TypedLoadTests(RefereedCluster cluster)
{
    private const string Columns =
        "(id INT, version TEXT, country TEXT, grade TEXT, share TEXT, seen TEXT, day TEXT, amount DECIMAL(38,18))";

    [Fact]
    public async Task Insert_OfCsvJsonAndExcel_StoresWhatCopyStores()
    {
        Python.SkipIfMissing();
        await using var postgres = await PostgresServer.TryStartAsync();
        Assert.SkipWhen(postgres is null, PostgresServer.WhyNot);
        await Python.RunAsync(
            """
            import os, pathlib, sys, openpyxl
            os.chdir(sys.argv[1])
            rows = [line.split() for line in [
                'id version country grade share seen day amount',
                '1 1.10 NA T 5% 2026-01-06T10:00:00+02:00 05/01/2026 1234567.89',
                '2 1E5 47 F 10% 2026-01-06T11:00:00+02:00 06/01/2026 12345678901234.5678']]
            pathlib.Path('load.csv').write_text(''.join(','.join(row) + '\n' for row in rows))
            def field(name, value): return f'"{name}":' + (value if name in ('id', 'version', 'amount') else f'"{value}"')
            pathlib.Path('load.jsonl').write_text(''.join('{' + ','.join(map(field, rows[0], row)) + '}\n' for row in rows[1:]))
            book = openpyxl.Workbook()
            rows[1][-1] = float(rows[1][-1])
            for row in rows: book.active.append(row)
            book.save('load.xlsx')
            print('{}', flush=True)
            """,
            cluster.StoreFolder);

        foreach (var format in "csv jsonl xlsx".Split(' '))
        {
            await ExecuteAsync($"CREATE TABLE load_{format} {Columns}");
            Assert.Empty((await ExecuteAsync($"INSERT INTO load_{format} FROM 'store://main/load.{format}'")).Warnings);
        }

        await Python.RunAsync(
            """
            import os, sys, duckdb, psycopg
            from deltalake import DeltaTable
            os.chdir(sys.argv[1])
            duckdb.sql(f"CREATE TABLE t {sys.argv[2]}; COPY t FROM 'load.csv' (HEADER)")
            given = dict(part.split('=') for part in sys.argv[3].split(';') if part)
            server = psycopg.connect(host=given['Host'], port=given['Port'], user=given['Username'], dbname='postgres')
            server.execute(f'CREATE TABLE t {sys.argv[2]}')
            with server.cursor().copy('COPY t FROM STDIN (FORMAT csv, HEADER)') as copy: copy.write(open('load.csv').read())
            for name in ['csv', 'jsonl', 'xlsx']:
                rows = [tuple(row.values()) for row in DeltaTable(f'tables/load_{name}').to_pyarrow_table().to_pylist()]
                assert rows == duckdb.sql('FROM t').fetchall() == server.execute('TABLE t').fetchall(), (name, rows)
            print('{}', flush=True)
            """,
            cluster.StoreFolder, Columns, postgres.ConnectionString);
    }

    private Task<SqlStatementResult> ExecuteAsync(string statement) =>
        cluster.Client.Sql.ExecuteAsync(SqlQuery.FromText(statement), TestContext.Current.CancellationToken);
}
