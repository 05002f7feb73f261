using System.Text.Json;
using Cluster.Learning;

namespace Cluster.Referees;

/// <summary>Scikit-learn, ONNX Runtime, Arrow and DuckDB check probabilities, their scores and files of predictions.</summary>
public sealed class PredictionTests(RefereedCluster cluster) : IDisposable
{
    private static readonly string Data = Path.Combine(Repository.Root, "tests", "data", "learning");

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task ProbabilitiesScoresAndCurves_AreScikitLearns()
    {
        var cases = new List<object>();
        foreach (var file in new[] { $"{Data}/breast_cancer.csv", $"{Data}/digits.csv" })
        {
            var (train, test) = (await cluster.Client.Learning.ReadAsync(file, null, Token)).TrainTestSplit(0.5, 1);
            var forest = new RandomForestClassifier { NEstimators = 3, MaxDepth = 4, RandomState = 1 };
            var model = await forest.FitAsync(train, "target", null, Token);
            cases.Add((object[])[file, await model.PredictProbabilitiesAsync(test, Token), await model.ScoreAsync(test, Token)]);
        }

        await Python.RunAsync(
            """
            import json, sys, numpy as np, pandas as pd
            from sklearn import ensemble, metrics, model_selection
            def same(ours, theirs): np.testing.assert_allclose(ours, theirs, rtol=0, atol=1e-13)
            for file, p, score in json.load(open(sys.argv[1])):
                x = pd.read_csv(file); y = x.pop('target'); p = np.array(p)
                train, x, labels, y = model_selection.train_test_split(x, y, test_size=0.5, random_state=1)
                own = p[:, 1] if p.shape[1] == 2 else p
                same(score['RocAuc'], metrics.roc_auc_score(y, own, multi_class='ovr'))
                same(score['AveragePrecision'], metrics.average_precision_score(y, own))
                same(score['LogLoss'], metrics.log_loss(y, p))
                assert len(score['Curves']) == p.shape[1]
                for k, curve in enumerate(score['Curves']):
                    rates = {t: (a, b) for a, b, t in zip(*metrics.roc_curve(y == k, p[:, k], drop_intermediate=False))}
                    precisions = {t: a for a, _, t in zip(*metrics.precision_recall_curve(y == k, p[:, k]))}
                    same([[at['FalsePositiveRate'], at['Recall'], at['Precision']] for at in curve['Points']],
                         [[*rates[at['Threshold']], precisions[at['Threshold']]] for at in curve['Points']])
                same(p, ensemble.RandomForestClassifier(3, max_depth=4, random_state=1).fit(train, labels).predict_proba(x))
            """,
            _folder.Write("cases.json", JsonSerializer.Serialize(cases)));
    }

    [Fact]
    public async Task ParquetColumns_AreCopiedExactly_OrRefused()
    {
        await Python.RunAsync(
            """
            import sys, datetime as t, pyarrow as a, pyarrow.parquet as q
            from decimal import Decimal as D
            columns = dict(
                x=(a.int8(), -1, 1), id=(a.int64(), 2**63 - 1, -2**63), hash=(a.uint64(), 2**64 - 1, 0), u=(a.uint32(), 2**32 - 1, 1),
                f=(a.float32(), 0.1, 3e38), d=(a.float64(), 0.1 + 0.2, float('inf')), truth=(a.bool_(), True, False),
                text=(a.string(), '', ' "a",\n😀'), bytes=(a.binary(), b'\0\xff', b'a'), key=(a.uuid(), bytes(range(16)), b'\xff' * 16),
                price=(a.decimal128(9, 2), D('-0.07'), D('9999999.99')), mid=(a.decimal128(18, 3), D('999999999999999.999'), D(-1)),
                wide=(a.decimal128(38, 6), D('-1234567890123456789012.000001'), D(0)), day=(a.date32(), t.date(1900, 1, 1), t.date.max),
                ms=(a.timestamp('ms'), -1, 1700000000123), us=(a.timestamp('us', 'UTC'), -1, 1700000000123456),
                ns=(a.timestamp('ns'), -1000, 1700000000123456000), time=(a.time64('us'), 1, 86399999999), t32=(a.time32('ms'), 1, 1000),
                fine=(a.timestamp('ns'), 1, 2), long=(a.decimal128(38, 18), D('123456789012.123456789012345678'), D(0)),
                list=(a.list_(a.int8()), [1], []))
            columns['a.b'] = (a.string(), '007', 'NA')
            table = a.table({name: a.array([one, None, two, one, two], type) for name, (type, one, two) in columns.items()})
            q.write_table(table, sys.argv[1], row_group_size=3)
            """,
            _folder.File("in.parquet"));
        var model = await new Pipeline(new SimpleImputer(), new DecisionTreeClassifier())
            .FitAsync(await ReadAsync(_folder.Write("train.csv", "x,y\n-1,low\n-1,low\n1,high\n")), "y", null, Token);
        var table = await ReadAsync("in.parquet");
        string[] refused = ["fine", "long", "list"];

        foreach (var name in refused)
        {
            var failure = await Assert.ThrowsAsync<LearningFailedException>(
                () => model.PredictToFileAsync(table, _folder.File("out.csv"), new() { Keep = [name] }, null, Token));
            Assert.Contains("cannot be copied", failure.Message);
        }

        await model.PredictToFileAsync(table.Drop(refused), _folder.File("out.csv"), null, null, Token);
        await model.PredictToFileAsync(table.Drop(refused), _folder.File("out.parquet"), null, null, Token);
        await Python.RunAsync(
            """
            import os, sys, duckdb, pyarrow.parquet as q
            os.chdir(sys.argv[1])
            given, written = q.read_table('in.parquet').drop(['fine', 'long', 'list']), q.read_table('out.parquet')
            wrong = [(name, given[name], written[name]) for name in given.column_names if not given[name].equals(written[name])]
            assert not wrong, wrong
            assert written['probability_high'].to_pylist() == [0, 0, 1, 0, 1]
            duckdb.sql("CREATE TABLE given AS SELECT * REPLACE (hex(bytes) AS bytes) FROM 'out.parquet'")
            duckdb.sql("CREATE TABLE t AS FROM given LIMIT 0; COPY t FROM 'out.csv' (HEADER, allow_quoted_nulls false)")
            assert duckdb.sql("SELECT count(*) FROM (FROM given INTERSECT ALL FROM t)").fetchone() == (5,), open('out.csv').read()
            """,
            _folder.Path);
    }

    [Fact]
    public async Task ModelOfAnotherProgram_GetsColumnsByNameOrInOrder()
    {
        var (models, onnx) = (cluster.Client.Models, $"{Data}/onnx/torch_mlp_iris.onnx");
        var table = await ReadAsync($"{Data}/iris.csv");
        string[] names = [.. table.Schema.Columns.Take(4).Select(column => column.Name)];
        var reversed = await cluster.Client.Learning.ReadQueryAsync(
            Sql.SqlQuery.FromText($"SELECT #5, #4, #3, #2, #1 FROM '{Data}/iris.csv'"), null, Token);
        await models.PublishAsync("unnamed", onnx, null, Token);
        await models.PublishAsync("named", onnx, new OnnxOptions { Columns = names, Classes = ["a", "b", "c"] }, Token);

        await models.PredictToFileAsync("named", reversed, "store://main/named.parquet", null, null, Token);
        var unnamed = await models.PredictToFileAsync(
            "unnamed", table, "store://main/unnamed.tsv", new() { Keep = ["target"] }, null, Token);
        var failure = await Assert.ThrowsAsync<LearningFailedException>(
            () => models.PredictToFileAsync("unnamed", table, "store://main/unnamed.tsv", null, null, Token));

        Assert.Contains(string.Join(", ", names), Assert.Single(unnamed.Warnings));
        Assert.Contains("takes 4 values without names, and the table has 5 columns", failure.Message);
        await Python.RunAsync(
            """
            import os, sys, numpy as np, onnxruntime, pandas as pd
            os.chdir(sys.argv[1])
            iris, model, named = pd.read_csv(sys.argv[2]), onnxruntime.InferenceSession(sys.argv[3]), pd.read_parquet('named.parquet')
            def run(rows): return model.run(None, {model.get_inputs()[0].name: rows[iris.columns[:4]].to_numpy('f')})[0]
            np.testing.assert_allclose(named[['score_a', 'score_b', 'score_c']], run(named), atol=1e-5)
            np.testing.assert_allclose(pd.read_csv('unnamed.tsv', sep='\t')[['output_0', 'output_1', 'output_2']], run(iris), atol=1e-5)
            assert list(named.prediction) == ['abc'[i] for i in run(named).argmax(1)] and len(named) == 150
            """,
            cluster.StoreFolder, $"{Data}/iris.csv", onnx);
    }

    private Task<LearningTable> ReadAsync(string name) => cluster.Client.Learning.ReadAsync(Path.Combine(_folder.Path, name), null, Token);
}
