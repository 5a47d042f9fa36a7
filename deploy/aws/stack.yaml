# Printed by millrace aws template. The steps: docs/operations/aws.md.
AWSTemplateFormatVersion: "2010-09-09"
Description: Millrace in three availability zones

Parameters:
  VpcId: {Type: "AWS::EC2::VPC::Id", Description: With DNS support and DNS host names}
  SubnetA: {Type: "AWS::EC2::Subnet::Id", Description: "A private subnet in ZoneA, with a way out (NAT) to Debian's packages and AWS"}
  ZoneA: {Type: "AWS::EC2::AvailabilityZone::Name"}
  SubnetB: {Type: "AWS::EC2::Subnet::Id", Description: "A private subnet in ZoneB, with a way out (NAT) to Debian's packages and AWS"}
  ZoneB: {Type: "AWS::EC2::AvailabilityZone::Name"}
  SubnetC: {Type: "AWS::EC2::Subnet::Id", Description: "A private subnet in ZoneC, with a way out (NAT) to Debian's packages and AWS"}
  ZoneC: {Type: "AWS::EC2::AvailabilityZone::Name"}
  ImageId:
    # Not "the latest" from Parameter Store: that would replace all nodes at the first update after a new image.
    Type: AWS::EC2::Image::Id
    Description: Debian 12 or 13, for the processor of InstanceType
  InstanceType: {Type: String, Default: m7i.large, Description: A type with the Nitro system}
  PackageUrl:
    Type: String
    AllowedPattern: s3://[a-z0-9.-]+/[A-Za-z0-9/_.+~-]+\.deb
    ConstraintDescription: has to be s3://BUCKET/NAME.deb, without blanks or quotes
    Description: The package for the image's release and processor, with the version in its name
  ClientSecurityGroupId: {Type: "AWS::EC2::SecurityGroup::Id", Description: Its members reach port 9092}
  MonitoringSecurityGroupId: {Type: "AWS::EC2::SecurityGroup::Id", Description: Its members reach port 9644}
  VolumeGiB: {Type: Number, Default: 500, MinValue: 10}
  VolumeMiBps: {Type: Number, Default: 125, MinValue: 125}
  VolumeIops: {Type: Number, Default: 3000, MinValue: 3000}
  DomainName:
    Type: String
    Default: millrace.internal
    AllowedPattern: "[a-z0-9-]+(\\.[a-z0-9-]+)+"
    Description: Node N is bN.DomainName. One name for each cluster in a VPC; it cannot change later
@PARAMETERS@

Rules:
  ThreeZones:
    Assertions:
      - Assert: {"Fn::Contains": [[!Ref ZoneA], {"Fn::ValueOf": [SubnetA, AvailabilityZone]}]}
        AssertDescription: SubnetA is not in ZoneA
      - Assert: {"Fn::Contains": [[!Ref ZoneB], {"Fn::ValueOf": [SubnetB, AvailabilityZone]}]}
        AssertDescription: SubnetB is not in ZoneB
      - Assert: {"Fn::Contains": [[!Ref ZoneC], {"Fn::ValueOf": [SubnetC, AvailabilityZone]}]}
        AssertDescription: SubnetC is not in ZoneC
      - Assert: !Not [!Equals [!Ref ZoneA, !Ref ZoneB]]
        AssertDescription: ZoneA and ZoneB are the same
      - Assert: !Not [!Equals [!Ref ZoneB, !Ref ZoneC]]
        AssertDescription: ZoneB and ZoneC are the same
      - Assert: !Not [!Equals [!Ref ZoneA, !Ref ZoneC]]
        AssertDescription: ZoneA and ZoneC are the same

Conditions:
@CONDITIONS@

Resources:
  Names:
    Type: AWS::Route53::HostedZone
    # The nodes write their own records, and a zone with records cannot be deleted.
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      Name: !Ref DomainName
      VPCs: [{VPCId: !Ref VpcId, VPCRegion: !Ref "AWS::Region"}]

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

  NodeGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: Millrace nodes
      VpcId: !Ref VpcId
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
      Policies:
        - PolicyName: node
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - {Effect: Allow, Action: "ec2:DescribeVolumes", Resource: "*"}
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
                Resource: !Sub ["arn:${AWS::Partition}:s3:::${Bucket}/*.deb", {Bucket: !Select [2, !Split [/, !Ref PackageUrl]]}]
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
  HostedZoneId: {Value: !Ref Names}
  NodeSecurityGroupId: {Value: !Ref NodeGroup}
