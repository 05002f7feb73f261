using System.Text.Json;
using Cluster.Learning;

namespace Cluster.Referees;

/// <summary>scikit-learn trains the same models on texts in many scripts, and Python's ONNX Runtime runs ours.</summary>
public sealed class TextModelTests(RefereedCluster cluster) : IDisposable
{
    // The last texts put every character of the alphabets inside a word, including characters outside the BMP.
    private const string Script = """
        import json, os, random, sys, unicodedata, pandas
        from sklearn.compose import ColumnTransformer
        from sklearn.feature_extraction.text import TfidfVectorizer
        from sklearn.naive_bayes import MultinomialNB
        os.chdir(sys.argv[1])
        random.seed(1)
        words = "Straße STRAẞE Ärger été e\u0301te\u0301 ΟΔΟΣ οδός ΣΟΦΟΣ İstanbul DİYARBAKIR ılık МОСКВА москва".split()
        words += "東京都 ＡＢ 𐐀𐐁 𠀀 हिन्दी".split()
        words += ["don't", 'a', 'x_1', '42', 'm²', '😀', '"so",', 'The', 'the', 'end.\n', 'long' * 8]
        text = lambda most: ' '.join(random.choices(words, range(1, len(words) + 1), k=random.randint(0, most)))
        letters = [chr(c) for c in [*range(1, 0x3100), *range(0xa640, 0xac00), *range(0xfb00, 0x12000)]]
        letters = [c for c in letters if unicodedata.category(c) != 'Cn']
        texts = [text(30) for _ in range(80)] + [' '.join(f'a{c}b' for c in letters[i::40]) for i in range(40)]
        table = pandas.DataFrame([dict(text=t, title=text(3), n=i % 5, w=i % 7 / 3, y='abc'[i % 3]) for i, t in enumerate(texts)])
        table.to_csv('texts.csv', index=False, lineterminator='\r\n', encoding='utf-8-sig')
        table.to_parquet('texts.parquet', row_group_size=50)
        rows = table[['text', 'title', 'n']].copy()
        rows.loc[:4, 'text'] = ['', '?!', 'long' * 8 + 'x ' + 'LONG' * 99, ' '.join(words).upper(), 'the ' * 4200 + 'end']
        models = []
        for settings in sys.argv[2:]:
            step = eval(f'TfidfVectorizer({settings})')
            columns = ColumnTransformer([('n', 'passthrough', ['n']), ('text', step, 'text'), ('title', TfidfVectorizer(), 'title')])
            model = MultinomialNB(alpha=0.3, fit_prior=settings != '').fit(columns.fit_transform(table), table.y, table.w)
            names = [name.replace('__', '=', 1) for name in columns.get_feature_names_out()[1:]]
            models.append(dict(names=names, scores=model.predict_proba(columns.transform(rows)).ravel().tolist()))
        print(json.dumps(dict(rows=rows.astype(str).to_dict('records'), models=models)))
        """;

    private static readonly (string Python, TfidfVectorizer Step)[] Settings =
    [
        ("", new()),
        ("lowercase=False, norm='l1', smooth_idf=False", new() { Lowercase = false, Norm = TfidfNorm.L1, SmoothIdf = false }),
        ("ngram_range=(1,3), min_df=2, sublinear_tf=True", new() { NgramRange = (1, 3), MinDf = 2, SublinearTf = true }),
        ("ngram_range=(2,2), min_df=0.03, binary=True", new() { NgramRange = (2, 2), MinDf = 0.03, Binary = true }),
        ("max_df=0.3, min_df=4, use_idf=False, norm=None", new() { MaxDf = 0.3, MinDf = 4, UseIdf = false, Norm = TfidfNorm.None }),
        ("max_features=4", new() { MaxFeatures = 4 }),
        (
            "analyzer='char', ngram_range=(1,3), min_df=2, lowercase=False",
            new() { Analyzer = TextAnalyzer.Char, NgramRange = (1, 3), MinDf = 2, Lowercase = false }),
        (
            "analyzer='char', ngram_range=(2,2), preprocessor=lambda text: ''.join(c.lower()[0] for c in text)",
            new() { Analyzer = TextAnalyzer.Char, NgramRange = (2, 2) }),
    ];

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [LongestFact]
    public async Task Texts_InManyScripts_HaveTheAnswersOfScikitLearnAndOnnxRuntime()
    {
        var check = new OnnxCheck(cluster.Client, _folder.Path);
        var expected = await Python.RunAsync(Script, [_folder.Path, .. Settings.Select(setting => setting.Python)]);
        var rows = expected.GetProperty("rows").Deserialize<List<Dictionary<string, string>>>()!;
        var csv = await cluster.Client.Learning.ReadAsync(Path.Combine(_folder.Path, "texts.csv"), null, Token);
        var parquet = await cluster.Client.Learning.ReadAsync(Path.Combine(_folder.Path, "texts.parquet"), null, Token);

        foreach (var ((name, step), theirs) in Settings.Zip(expected.GetProperty("models").EnumerateArray()))
        {
            var columns = new ColumnTransformer { ["n"] = [], ["text"] = [step], ["title"] = [new TfidfVectorizer()] };
            var pipeline = new Pipeline(columns, new MultinomialNB { Alpha = 0.3, FitPrior = name.Length > 0, SampleWeight = "w" });
            var model = await pipeline.FitAsync(csv, "y", null, Token);
            var scores = (await check.AddAsync(name, model, rows)).SelectMany(answer => answer.Scores);

            Assert.Equal(theirs.GetProperty("names").Deserialize<string[]>(), model.Report.Features.Skip(1));
            Assert.Equal(theirs.GetProperty("scores").Deserialize<double[]>(), scores, (one, other) => Math.Abs(one - other) < 1e-10);
            Assert.Equal(model.Report.Coefficients, (await pipeline.FitAsync(parquet, "y", null, Token)).Report.Coefficients);
        }

        PipelineStep[][] others =
        [
            [new LogisticRegression()], [new LinearSVC()], [new SVC()], [new Ridge()], [new DecisionTreeClassifier { RandomState = 1 }],
            [new PCA { NComponents = 3 }, new LogisticRegression()],
        ];
        foreach (var steps in others)
        {
            var pipeline = new Pipeline([new TfidfVectorizer { MinDf = 5 }, new OneHotEncoder(), .. steps]);
            var model = await pipeline.FitAsync(parquet.Drop("title", "w"), "n", null, Token);
            await check.AddAsync($"{steps[0]}", model, rows.ConvertAll(row => Row(row["text"])));
            await check.AddAsync($"{steps[0]}, no words", model, [Row("")]);
        }

        await check.AssertSameAnswersAsync();

        static Dictionary<string, string> Row(string text) => new() { ["text"] = text, ["y"] = "a" };
    }

    // The split thresholds are values from training rows, so a feature's last bit can change the prediction.
    [LongestFact]
    public async Task Boosting_OnItsTrainingTexts_HasTheAnswersOfOnnxRuntime()
    {
        var (check, path, random) = (new OnnxCheck(cluster.Client, _folder.Path), Path.Combine(_folder.Path, "texts.csv"), new Random(1));
        var texts = Enumerable.Range(0, 701).Select(i => string.Join(' ', Enumerable.Range(0, 9 + i).Select(_ => $"w{random.Next(20)}")));
        await File.WriteAllLinesAsync(path, ["text,y", .. texts.Select(text => $"{text},{random.Next(100)}")], Token);
        var table = await cluster.Client.Learning.ReadAsync(path, null, Token);

        foreach (var words in new TfidfVectorizer[] { new(), new() { SublinearTf = true, Norm = TfidfNorm.L1 } })
        {
            var model = await new Pipeline(words, new HistGradientBoostingRegressor { MaxIter = 10 }).FitAsync(table, "y", null, Token);
            await check.AddAsync($"{words.Norm}", model, OnnxCheck.Rows(path));
        }

        await check.AssertSameAnswersAsync();
    }
}
