using SharpFuzz;
using Veche.Fuzz;

// eng/fuzz runs this under afl-fuzz. An exception is a finding.
IFuzzTarget? target = args.ElementAtOrDefault(1) switch
{
    "frames" => new FramesTarget(),
    "hpack" => new HpackTarget(),
    "protobuf" => new ProtobufTarget(),
    "configuration" => new ConfigurationTarget(),
    _ => null,
};
switch (args)
{
    case ["fuzz", _] when target is not null:
        Fuzzer.OutOfProcess.Run(stream =>
        {
            using var input = new MemoryStream();
            stream.CopyTo(input);
            target.Run(input.ToArray());
        });
        return 0;
    case ["seeds", _, string directory] when target is not null:
        Directory.CreateDirectory(directory);
        foreach ((int index, byte[] seed) in target.Seeds().Index())
        {
            File.WriteAllBytes(Path.Combine(directory, $"seed-{index}"), seed);
        }

        return 0;
    case ["replay", _, .. string[] files] when target is not null:
        foreach (string file in files)
        {
            Console.WriteLine(file);
            target.Run(File.ReadAllBytes(file));
        }

        return 0;
    default:
        Console.Error.WriteLine("usage: Veche.Fuzz fuzz TARGET | seeds TARGET DIRECTORY | replay TARGET FILE...");
        Console.Error.WriteLine("TARGET: frames, hpack, protobuf or configuration");
        return 2;
}
