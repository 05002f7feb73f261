using System.Text.Json;
using Cluster.Learning;

namespace Cluster.Referees;

/// <summary>The cluster serves models that scikit-learn, ONNX's own library and PyTorch write.</summary>
public sealed class ForeignModelTests(RefereedCluster cluster, ForeignModels models) : IClassFixture<ForeignModels>
{
    private static readonly OnnxOptions Grades = new() { Classes = ["low", "mid", "high"] };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterModels Models => cluster.Client.Models;

    [Fact]
    public async Task Classes_LabelsThatDoNotStartAtZero_AreNamedInOrder()
    {
        var files = Directory.GetFiles(await models.FileAsync(""), "grades-*.onnx");
        Assert.Equal(24, files.Length);
        foreach (var file in files)
        {
            await Models.PublishAsync("grades", file, Grades, Token);
            var answers = await Models.PredictManyAsync("grades", [0, 5, 10], Token);
            Assert.Equal((file, "low, mid, high"), (file, string.Join(", ", answers)));
        }

        var two = new OnnxOptions { Classes = ["low", "high"] };
        var error = await FailureAsync(Models.PublishAsync("grades", await models.FileAsync("grades-tree-1-False.onnx"), two, Token));
        Assert.Contains("has 3 classes, from 1 to 3, and there are 2 names", error);
    }

    [Fact]
    public async Task IntegerInput_KeepsAllBits_AndRefusesWhatIsNoInteger()
    {
        await Models.PublishAsync("echo", await models.FileAsync("echo.onnx"), null, Token);

        var answers = await Models.PredictManyAsync("echo", [9007199254740993, "-9223372036854775807", "3.0"], Token);

        Assert.Equal(["9007199254740993", "-9223372036854775807", "3"], answers.Select(answer => answer.Label));
        foreach (var value in new object?[] { null, 1.5, ulong.MaxValue })
            Assert.Contains("'id' takes integers", await FailureAsync(Models.PredictAsync("echo", new { id = value }, Token)));
    }

    [Theory]
    [InlineData("echo.onnx", "id\n9007199254740993\n-4\n", "9007199254740993 -4")]
    [InlineData("batch.onnx", "a,b,c\n1,0,0\n0,1,0\n0,0,1\n1,1,0\n1,1,1\n", "1 10 100 11 111")]
    [InlineData("locale-C.onnx", "message\nLunch today\n", "ham")]
    public async Task File_WithLongIntegersTextsOrBatches_IsPredicted(string model, string csv, string labels)
    {
        using var folder = new TemporaryFolder();
        await Models.PublishAsync("of-file", await models.FileAsync(model), null, Token);
        var table = await cluster.Client.Learning.ReadAsync(folder.Write("in.csv", csv), null, Token);

        var file = await Models.PredictToFileAsync("of-file", table, folder.File("out.csv"), new() { Keep = [] }, null, Token);

        Assert.Equal(labels.Split(' '), File.ReadLines(file.Path).Skip(1).Select(line => line.Split(',')[0]));
    }

    [Fact]
    public async Task Float16_IsConverted_UnlessItOverflows()
    {
        await Models.PublishAsync("half", await models.FileAsync("half.onnx"), null, Token);

        // NumPy's float16(0.1).
        Assert.Equal(0.0999755859375, (await Models.PredictAsync("half", 0.1, Token)).Number);
        Assert.Contains("takes 16-bit numbers", await FailureAsync(Models.PredictAsync("half", 70_000, Token)));
    }

    [Fact]
    public async Task FixedBatch_TakesAnyNumberOfRows_OrAWholeBatchAsOne()
    {
        var file = await models.FileAsync("batch.onnx");
        await Models.PublishAsync("batch", file, null, Token);
        await Models.PublishAsync("named-batch", file, new() { Columns = ["a", "b", "c"] }, Token);

        var answers = await Models.PredictManyAsync("batch", Enumerable.Range(0, 6).Select(i => new[] { i, 2, 3 }), Token);

        Assert.Equal([320, 321, 322, 323, 324, 325], answers.Select(answer => answer.Number!.Value));
        Assert.Equal(321, (await Models.PredictAsync("named-batch", new { c = 3, b = 2, a = 1 }, Token)).Number);
        Assert.Equal([111, 111, 111, 111], (await Models.PredictAsync("batch", Enumerable.Repeat(1, 12), Token)).Scores);
        Assert.Contains("the model takes 3", await FailureAsync(Models.PredictAsync("batch", 1, Token)));
    }

    [Fact]
    public async Task None_InAFile_StaysMissingWithAWarning_UnlessItIsDeclared()
    {
        using var folder = new TemporaryFolder();
        await Models.PublishAsync("strings", await models.FileAsync("strings.onnx"), null, Token);
        var (input, output) = (folder.Write("in.csv", "x\nPool\nNone\n"), folder.File("out.csv"));

        foreach (var isKept in new[] { false, true })
        {
            var table = await cluster.Client.Learning.ReadAsync(input, new() { NotMissing = isKept ? ["None"] : [] }, Token);
            var file = await Models.PredictToFileAsync("strings", table, output, null, null, Token);

            Assert.Equal(isKept ? "None" : "", File.ReadLines(output).Last().Split(',')[1].Trim('"'));
            Assert.Equal(!isKept, file.Warnings.Any(warning => warning.Contains("'None', which the model receives as missing")));
        }
    }

    [Fact]
    public async Task ExternalWeights_BesideTheModel_ArePublishedWithIt()
    {
        var file = await models.FileAsync("external/beside.onnx");

        await Models.PublishAsync("external", file, null, Token);

        Assert.Equal([12, 23], (await Models.PredictAsync("external", 1, Token)).Scores);
        Assert.Contains("gives NaN", await FailureAsync(Models.PredictAsync("external", new { x = (double?)null }, Token)));
        var content = await File.ReadAllBytesAsync(file, Token);
        Assert.Contains("in a second file, 'beside.data'", await FailureAsync(Models.PublishAsync("external", content, null, Token)));
    }

    [Theory]
    [InlineData("external/parent.onnx", "outside the model's folder")]
    [InlineData("external/absolute.onnx", "outside the model's folder")]
    [InlineData("external/link.onnx", "is a link")]
    [InlineData("external/missing.onnx", "which is missing")]
    [InlineData("external/short.onnx", "is shorter than the model says")]
    [InlineData("bytes.onnx", "has numbers of type UInt8")]
    [InlineData("locale-xx_XX.onnx", "locale='C'")]
    public async Task Model_ThatCannotBeServed_SaysWhatHelps(string name, string message) =>
        Assert.Contains(message, await FailureAsync(Models.PublishAsync("refused", await models.FileAsync(name), null, Token)));

    [Fact]
    public async Task TextModel_WithTheLocaleC_IsServed()
    {
        await Models.PublishAsync("text", await models.FileAsync("locale-C.onnx"), null, Token);

        Assert.Equal("ham", (await Models.PredictAsync("text", "Lunch today", Token)).Label);
    }

    [Fact]
    public async Task DefaultExport_OfPyTorch_GivesItsAnswers()
    {
        await Python.SkipWithoutAsync("torch");
        using var folder = new TemporaryFolder();
        var expected = await Python.RunAsync(
            """
            import contextlib, json, os, sys, torch
            torch.manual_seed(1)
            net = torch.nn.Sequential(torch.nn.Linear(36, 64), torch.nn.ReLU(), torch.nn.Linear(64, 6)).eval()
            row = torch.rand(1, 36)
            with contextlib.redirect_stdout(sys.stderr):
                torch.onnx.export(net, (row,), sys.argv[1])
            assert os.path.getsize(sys.argv[1] + '.data') > 0
            print(json.dumps([row[0].tolist(), net(row)[0].tolist()]))
            """,
            folder.File("net.onnx"));

        await Models.PublishAsync("torch", folder.File("net.onnx"), null, Token);

        var answer = await Models.PredictAsync("torch", expected[0], Token);
        Assert.Equal(expected[1].Deserialize<double[]>()!, answer.Scores, (one, other) => Math.Abs(one - other) < 1e-5);
    }

    private static async Task<string> FailureAsync(Task work) => (await Assert.ThrowsAsync<LearningFailedException>(() => work)).Message;
}

/// <summary>The models of <see cref="ForeignModelTests"/>, which one Python process writes.</summary>
public sealed class ForeignModels : IDisposable
{
    private const string Script = """
        import os, shutil, sys, numpy, onnx
        from onnx import TensorProto, helper, numpy_helper
        from skl2onnx import to_onnx
        from skl2onnx.common.data_types import StringTensorType
        from sklearn import ensemble, feature_extraction, linear_model, naive_bayes, neighbors, pipeline, svm, tree
        os.chdir(sys.argv[1])

        x = numpy.array([[at + off] for at in (0, 5, 10) for off in (-1, -0.5, 0, 0.5, 1)], dtype=numpy.float32)
        classifiers = {
            'tree': tree.DecisionTreeClassifier(), 'logistic': linear_model.LogisticRegression(), 'svc': svm.SVC(),
            'bayes': naive_bayes.GaussianNB(), 'neighbors': neighbors.KNeighborsClassifier(3),
            'bagging': ensemble.BaggingClassifier(n_estimators=5, random_state=0)}
        for name, classifier in classifiers.items():
            for labels in ([1, 2, 3], [-1, 0, 70]):
                classifier.fit(x, numpy.repeat(labels, 5))
                for zipmap in (True, False):
                    onnx.save(to_onnx(classifier, x, options={'zipmap': zipmap}), f'grades-{name}-{labels[0]}-{zipmap}.onnx')

        words = feature_extraction.text.TfidfVectorizer
        text = pipeline.make_pipeline(words(), naive_bayes.MultinomialNB()).fit(['win money', 'lunch today'], ['spam', 'ham'])
        for locale in ('C', 'xx_XX'):
            model = to_onnx(text, initial_types=[('text', StringTensorType([None, 1]))], options={words: {'locale': locale}})
            onnx.save(model, f'locale-{locale}.onnx')

        def model_of(nodes, name, kind, width, constants=()):
            ends = [helper.make_tensor_value_info(name, kind, [None, 1])], [helper.make_tensor_value_info('y', kind, [None, width])]
            graph = helper.make_graph(nodes, 'graph', *ends, constants)
            return helper.make_model(graph, ir_version=8, opset_imports=[helper.make_opsetid('', 17)])

        onnx.save(model_of([helper.make_node('Identity', ['id'], ['y'])], 'id', TensorProto.INT64, 1), 'echo.onnx')

        for name, kind in {'half': TensorProto.FLOAT16, 'bytes': TensorProto.UINT8, 'strings': TensorProto.STRING}.items():
            onnx.save(model_of([helper.make_node('Identity', ['x'], ['y'])], 'x', kind, 1), f'{name}.onnx')
        weights = [numpy_helper.from_array(numpy.float32([[1], [10], [100]]), 'w')]
        model = model_of([helper.make_node('MatMul', ['x', 'w'], ['y'])], 'x', TensorProto.FLOAT, 1, weights)
        model.graph.input[0].CopyFrom(helper.make_tensor_value_info('x', TensorProto.FLOAT, [4, 3]))
        model.graph.output[0].CopyFrom(helper.make_tensor_value_info('y', TensorProto.FLOAT, [4, 1]))
        onnx.save(model, 'batch.onnx')

        os.mkdir('external')
        nodes = [
            helper.make_node('Constant', [], ['b'], value=numpy_helper.from_array(numpy.float32([10, 20]), 'b')),
            helper.make_node('Gemm', ['x', 'w', 'b'], ['y'])]
        model = model_of(nodes, 'x', TensorProto.FLOAT, 2, [numpy_helper.from_array(numpy.float32([[2, 3]]), 'w')])
        onnx.save(model, 'external/beside.onnx', save_as_external_data=True,
                  location='beside.data', size_threshold=0, convert_attribute=True)
        shutil.copy('external/beside.data', 'outside.data')
        os.symlink('..', 'external/up')
        open('external/short.data', 'wb').write(b'1')
        places = {
            'parent': '../outside.data', 'absolute': os.path.abspath('outside.data'), 'link': 'up/outside.data',
            'missing': 'missing.data', 'short': 'short.data'}
        for name, location in places.items():
            model = onnx.load('external/beside.onnx', load_external_data=False)
            next(entry for entry in model.graph.initializer[0].external_data if entry.key == 'location').value = location
            open(f'external/{name}.onnx', 'wb').write(model.SerializeToString())
        """;

    private readonly TemporaryFolder _folder = new();
    private Task? _writing;

    public async Task<string> FileAsync(string name)
    {
        await (_writing ??= Python.RunAsync(Script, _folder.Path));
        return _folder.File(name);
    }

    public void Dispose() => _folder.Dispose();
}
