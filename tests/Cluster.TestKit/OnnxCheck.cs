using System.Text.Json;
using Cluster.Learning;

namespace Cluster.TestKit;

/// <summary>Collects models and the cluster's predictions, and compares them with ONNX Runtime in one Python process.</summary>
internal sealed class OnnxCheck(ClusterClient cluster, string folder)
{
    private const string Script = """
        import json, sys, numpy, onnx, onnxruntime
        wrong = []
        number = lambda text: numpy.datetime64(text, 's').astype('int64') / 86400 if ':' in text else float(text)
        for case in json.load(open(sys.argv[1])):
            onnx.checker.check_model(case['file'], full_check=True)
            session = onnxruntime.InferenceSession(case['file'])
            feed = {}
            for column in session.get_inputs():
                values = [row.get(column.name) for row in case['rows']]
                if column.type == 'tensor(string)':
                    feed[column.name] = numpy.array([[value or ''] for value in values], dtype=object)
                else:
                    feed[column.name] = numpy.array([[number(value or 'nan')] for value in values])
            got = dict(zip([output.name for output in session.get_outputs()], session.run(None, feed)))
            ours = {name: [answer[name] for answer in case['answers']] for name in ['label', 'number', 'scores']}
            near = lambda one, other: one.shape == numpy.shape(other) and numpy.allclose(one, other, rtol=1e-5, atol=1e-5)
            if 'components' in got:
                same = got['components'].tolist() == ours['scores']
            elif ours['label'][0] is None:
                same = near(got['prediction'].ravel(), ours['number'])
            else:
                same = got['label'].tolist() == ours['label'] and (not ours['scores'][0] or near(got['probabilities'], ours['scores']))
            if not same:
                wrong.append(case['name'])
        print(json.dumps(wrong))
        """;

    private readonly List<object> _cases = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Reads an unquoted CSV file. NA means a missing value.</summary>
    public static List<Dictionary<string, string>> Rows(string file)
    {
        var lines = File.ReadAllLines(file).Select(line => line.Split(',')).ToList();
        return [.. lines.Skip(1).Select(fields => lines[0].Zip(fields).Where(field => field.Second != "NA").ToDictionary())];
    }

    public async Task<IReadOnlyList<ModelPrediction>> AddAsync(string name, TrainedModel model, List<Dictionary<string, string>> rows)
    {
        var (file, published) = (Path.Combine(folder, $"{_cases.Count}.onnx"), $"{Guid.NewGuid():N}");
        await model.SaveOnnxAsync(file, Token);
        await cluster.Models.PublishAsync(published, model, Token);
        var answers = await cluster.Models.PredictManyAsync(published, rows, Token);
        _cases.Add(new { name, file, rows, answers });
        return answers;
    }

    public async Task AssertSameAnswersAsync()
    {
        var cases = Path.Combine(folder, "cases.json");
        await File.WriteAllTextAsync(cases, JsonSerializer.Serialize(_cases, JsonSerializerOptions.Web), Token);
        Assert.Equal("", string.Join("\n", (await Python.RunAsync(Script, cases)).EnumerateArray()));
    }
}
