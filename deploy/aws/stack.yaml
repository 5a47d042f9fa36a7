# Printed by millrace aws template. The steps: docs/operations/aws.md.
AWSTemplateFormatVersion: "2010-09-09"
Description: Millrace in three availability zones

Parameters:
@VPC_PARAMETERS@
  ImageId:
    # Not "the latest" from Parameter Store: that would replace all nodes at the first update after a new image.
    Type: String
    Default: ""
    AllowedPattern: (ami-[0-9a-f]+)?
    Description: "Debian 12 or 13, for the processor of InstanceType. Empty: the newest Debian 13 at the stack's creation"
  InstanceType: {Type: String, Default: m7i.large, Description: A type with the Nitro system}
  PackageUrl:
    Type: String
    AllowedPattern: s3://[a-z0-9.-]+/[A-Za-z0-9/_.+~-]+\.deb
    ConstraintDescription: has to be s3://BUCKET/NAME.deb, without blanks or quotes
    Description: The package for the image's release and processor, with the version in its name
  VolumeGiB: {Type: Number, Default: 500, MinValue: 10}
  VolumeMiBps: {Type: Number, Default: 125, MinValue: 125}
  VolumeIops: {Type: Number, Default: 3000, MinValue: 3000}
  DomainName:
    Type: String
    Default: millrace.internal
    AllowedPattern: "[a-z0-9-]+(\\.[a-z0-9-]+)+"
    Description: Node N is bN.DomainName. One name for each cluster in a VPC; it cannot change later
  ExistingBucket:
    Type: String
    Default: ""
    AllowedPattern: ([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])?
    Description: "The name of a bucket in this region, in place of the stack's own. Warning: a change does not move records or backups"
  RoleIssuers:
    # The lookahead rejects a repeated account or URL. A node would refuse it only after its instance has been replaced.
    Type: String
    Default: ""
    AllowedPattern: '(?!.*([0-9]{12}=|//[^,]+(?=,)).*\1)([0-9]{12}=https://[a-z0-9.-]+(,|$)){0,40}'
    ConstraintDescription: has to be up to 40 of ACCOUNT=https://HOST, with commas and no blanks, each account and host once
    Description: ACCOUNT=ISSUER_URL,... of the accounts whose roles may authenticate
  RoleAudience: {Type: String, Default: "", AllowedPattern: "[A-Za-z0-9:/._-]{0,200}", Description: "Of the roles' tokens. Empty: the stack's name"}
  NodePolicyArns:
    Type: String
    Default: ""
    AllowedPattern: (arn:[^, ]+:policy/[^, ]+(,(?!$)|$))*
    Description: Managed policies for the nodes' role, separated by commas
@PARAMETERS@

Rules:
@VPC_RULES@

Conditions:
  ChoosesImage: !Equals [!Ref ImageId, ""]
  MakesBucket: !Equals [!Ref ExistingBucket, ""]
  NoNodePolicies: !Equals [!Ref NodePolicyArns, ""]
@VPC_CONDITIONS@
@CONDITIONS@

Mappings:
  UserData:
    # cloud-init runs user data once, so this is a per-boot script, too, until the package is installed. apt-get update
    # fails when Debian has retired one of the image's suites, and the others are enough.
    Install:
      Script: |
        . /etc/millrace-aws.conf
        export DEBIAN_FRONTEND=noninteractive
        systemctl mask millrace.service
        again=/var/lib/cloud/scripts/per-boot/millrace
        [ -e $again ] || install -D "$0" $again
        apt_install() { apt-get -o DPkg::Lock::Timeout=120 install -y "$@"; }
        until rm -f /var/lib/apt/lists/*_*; dpkg --configure -a && { apt-get update || true; } &&
          apt_install --no-upgrade awscli curl e2fsprogs jq openssl && aws s3 cp $PACKAGE /var/cache/millrace.deb &&
          apt_install /var/cache/millrace.deb && /usr/lib/millrace/aws-node enable; do
          echo "millrace: cannot install $PACKAGE on $(. /etc/os-release; echo $PRETTY_NAME), $(uname -m); the reason is above" >&2
          ((++tries != 10)) || aws cloudformation signal-resource --stack-name $STACK_ID --status FAILURE \
            --logical-resource-id Node$NODE --unique-id "$(cat /var/lib/cloud/data/instance-id)"
          sleep 30
        done
        rm $again

Resources:
@VPC_RESOURCES@
  Names:
    Type: AWS::Route53::HostedZone
    DeletionPolicy: Delete
    UpdateReplacePolicy: Retain
    Properties:
      Name: !Ref DomainName
      VPCs: [{VPCId: !Ref @VPC@, VPCRegion: !Ref "AWS::Region"}]

  # The nodes write their own records, and a zone with records cannot be deleted.
  NodeRecords:
    Type: Custom::NodeRecords
    Properties: {ServiceToken: !GetAtt Function.Arn, ServiceTimeout: 300, Zone: !Ref Names}

  Image:
    Type: Custom::Image
    Condition: ChoosesImage
    Properties: {ServiceToken: !GetAtt Function.Arn, ServiceTimeout: 300, InstanceType: !Ref InstanceType}

  Function:
    Type: AWS::Lambda::Function
    Properties:
      Runtime: python3.14
      Handler: index.handler
      Timeout: 120
      MemorySize: 256
      Role: !GetAtt FunctionRole.Arn
      Code:
        ZipFile: |
@FUNCTION@

  FunctionRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{Effect: Allow, Principal: {Service: lambda.amazonaws.com}, Action: "sts:AssumeRole"}]
      Policies:
        - PolicyName: function
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - {Effect: Allow, Action: ["ec2:DescribeInstanceTypes", "ec2:DescribeInstanceTypeOfferings"], Resource: "*"}
              - {Effect: Allow, Action: "ssm:GetParameter", Resource: !Sub "arn:${AWS::Partition}:ssm:${AWS::Region}:*:parameter/aws/service/debian/*"}
              - {Effect: Allow, Action: "cloudformation:DescribeStacks", Resource: !Ref "AWS::StackId"}
              - Effect: Allow
                Action: ["route53:ListResourceRecordSets", "route53:ChangeResourceRecordSets"]
                Resource: !Sub arn:${AWS::Partition}:route53:::hostedzone/${Names}

  Authority:
    Type: AWS::KMS::Key
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      Description: !Sub Signs the certificates of ${AWS::StackName}
      KeySpec: ECC_NIST_P256
      KeyUsage: SIGN_VERIFY
      KeyPolicy:
        Version: "2012-10-17"
        Statement:
          - {Effect: Allow, Principal: {AWS: !Sub "arn:${AWS::Partition}:iam::${AWS::AccountId}:root"}, Action: "kms:*", Resource: "*"}

  AdminPassword:
    Type: AWS::SecretsManager::Secret
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      Description: !Sub First password of the user admin of ${AWS::StackName}
      GenerateSecretString: {PasswordLength: 32, ExcludePunctuation: true}

  Bucket:
    Type: AWS::S3::Bucket
    Condition: MakesBucket
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      PublicAccessBlockConfiguration: {BlockPublicAcls: true, BlockPublicPolicy: true, IgnorePublicAcls: true, RestrictPublicBuckets: true}
      BucketEncryption: {ServerSideEncryptionConfiguration: [{ServerSideEncryptionByDefault: {SSEAlgorithm: AES256}}]}
      VersioningConfiguration: {Status: Enabled}
      # No rule may expire or archive current objects: they can be the only copy of their records.
      LifecycleConfiguration:
        Rules: [{Status: Enabled, NoncurrentVersionExpiration: {NoncurrentDays: 7}, ExpiredObjectDeleteMarker: true}]
      # millrace aws purge checks both. A stack in another region may have the same name.
      Tags: [{Key: "millrace:cluster", Value: !Ref "AWS::StackName"}, {Key: "millrace:region", Value: !Ref "AWS::Region"}]

  BucketPolicy:
    Type: AWS::S3::BucketPolicy
    Condition: MakesBucket
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      Bucket: !Ref Bucket
      PolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Deny
            Principal: "*"
            Action: "s3:*"
            Resource: [!GetAtt Bucket.Arn, !Sub "${Bucket.Arn}/*"]
            Condition: {Bool: {"aws:SecureTransport": "false"}}

  # The role and the nodes get the name from here, so an update that omits ExistingBucket fails before it changes them.
  UsedBucket:
    Type: Custom::UsedBucket
    Properties:
      ServiceToken: !GetAtt Function.Arn
      ServiceTimeout: 300
      Name: !If [MakesBucket, !Ref Bucket, !Ref ExistingBucket]
      Existing: !Ref ExistingBucket

  NodeGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: Millrace nodes
      VpcId: !Ref @VPC@
      SecurityGroupIngress:
        - {IpProtocol: tcp, FromPort: 9092, ToPort: 9092, SourceSecurityGroupId: !Ref ClientSecurityGroupId}
        - {IpProtocol: tcp, FromPort: 9644, ToPort: 9644, SourceSecurityGroupId: !Ref MonitoringSecurityGroupId}

  # 9093: quorum and replication. 9094: the boot step's questions. Both take the certificates of nodes only.
  NodeIngress:
    Type: AWS::EC2::SecurityGroupIngress
    Properties: {GroupId: !Ref NodeGroup, IpProtocol: tcp, FromPort: 9093, ToPort: 9094, SourceSecurityGroupId: !Ref NodeGroup}

  Role:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{Effect: Allow, Principal: {Service: ec2.amazonaws.com}, Action: "sts:AssumeRole"}]
      ManagedPolicyArns: !If [NoNodePolicies, !Ref "AWS::NoValue", !Split [",", !Ref NodePolicyArns]]
      Policies:
        - PolicyName: node
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Effect: Allow
                Action: ["ec2:DescribeVolumes", "ec2:DescribeInstances", "ec2:DescribeInstanceTypes", "ec2:DescribeLaunchTemplates", "ec2:DescribeSubnets"]
                Resource: "*"
              - Effect: Allow
                Action: ec2:AttachVolume
                Resource:
                  - !Sub arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:volume/*
                  - !Sub arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*
                Condition: {StringEquals: {"aws:ResourceTag/millrace:cluster": !Ref "AWS::StackName"}}
              - Effect: Allow
                Action: route53:ChangeResourceRecordSets
                Resource: !Sub arn:${AWS::Partition}:route53:::hostedzone/${Names}
                Condition:
                  ForAllValues:StringEquals:
                    route53:ChangeResourceRecordSetsRecordTypes: [A]
                    route53:ChangeResourceRecordSetsActions: [UPSERT]
              - Effect: Allow
                Action: ["ssm:GetParameter", "ssm:PutParameter"]
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/millrace/${AWS::StackName}/*
              - {Effect: Deny, Action: "ssm:PutParameter", Resource: "*", Condition: {StringEquals: {"ssm:Overwrite": "true"}}}
              - {Effect: Allow, Action: ["kms:Sign", "kms:GetPublicKey"], Resource: !GetAtt Authority.Arn}
              - {Effect: Allow, Action: "secretsmanager:GetSecretValue", Resource: !Ref AdminPassword}
              - {Effect: Allow, Action: "cloudformation:SignalResource", Resource: !Ref "AWS::StackId"}
              # Every package of the bucket: during an upgrade a node that waits for its turn may need the old one.
              - Effect: Allow
                Action: s3:GetObject
                Resource: !Sub ["arn:${AWS::Partition}:s3:::${Packages}/*.deb", {Packages: !Select [2, !Split [/, !Ref PackageUrl]]}]
              # Without s3:DeleteObjectVersion, whatever a node deletes or overwrites stays as a noncurrent version.
              - Effect: Allow
                Action: ["s3:GetObject", "s3:PutObject", "s3:DeleteObject"]
                Resource: !Sub arn:${AWS::Partition}:s3:::${UsedBucket.Name}/millrace/*
              # Also makes S3 return 404 instead of 403 for a missing object.
              - {Effect: Allow, Action: "s3:ListBucket", Resource: !Sub "arn:${AWS::Partition}:s3:::${UsedBucket.Name}"}
              # For volumes and buckets under a customer managed key. Only EC2 and S3 can use these rights.
              - Effect: Allow
                Action: kms:CreateGrant
                Resource: "*"
                Condition: {Bool: {"kms:GrantIsForAWSResource": "true"}}
              - Effect: Allow
                Action: ["kms:Decrypt", "kms:DescribeKey", "kms:GenerateDataKey", "kms:GenerateDataKeyWithoutPlaintext", "kms:ReEncryptFrom", "kms:ReEncryptTo"]
                Resource: "*"
                Condition: {StringLike: {"kms:ViaService": ["ec2.*.amazonaws.com", "s3.*.amazonaws.com"]}}
              # Session Manager. AWS's managed policy would also open all parameters.
              - Effect: Allow
                Action:
                  - ssm:UpdateInstanceInformation
                  - ssmmessages:CreateControlChannel
                  - ssmmessages:CreateDataChannel
                  - ssmmessages:OpenControlChannel
                  - ssmmessages:OpenDataChannel
                Resource: "*"

  Profile:
    Type: AWS::IAM::InstanceProfile
    Properties: {Roles: [!Ref Role]}
@RESOURCES@

Outputs:
  BootstrapServers:
    Value: !Sub b1.${DomainName}:9092,b2.${DomainName}:9092,b3.${DomainName}:9092
  AuthorityParameter:
    Description: The parameter with the certificate that clients have to trust, once a node has started
    Value: !Sub /millrace/${AWS::StackName}/authorities/${Authority}
  AdminPasswordSecret: {Value: !Ref AdminPassword}
  Bucket: {Value: !GetAtt UsedBucket.Name}
  HostedZoneId: {Value: !Ref Names}
  NodeRoleArn: {Value: !GetAtt Role.Arn}
  NodeSecurityGroupId: {Value: !Ref NodeGroup}
  ImageId: {Value: !If [ChoosesImage, !GetAtt Image.Id, !Ref ImageId]}
@VPC_OUTPUTS@
