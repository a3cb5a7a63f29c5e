// Validates an SBOM against the JSON schema of CycloneDX 1.6: dotnet run validate-sbom.cs -- FILE
#:package CycloneDX.Core
#:property PublishAot=false
#:property GenerateDocumentationFile=false
#:property EnforceCodeStyleInBuild=false

var result = CycloneDX.Json.Validator.Validate(File.ReadAllText(args[0]), CycloneDX.SpecificationVersion.v1_6);
foreach (string message in result.Messages ?? [])
{
    Console.Error.WriteLine(message);
}

return result.Valid ? 0 : 1;
